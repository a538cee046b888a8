// Compiles `types.ts` against the declarations of a checkout.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { packageAt, say } from './kit.mjs';

const PACKAGES = ['typescript', '@types/node'];
const [compiler, nodeTypes] = PACKAGES.map(packageAt);
const missing = PACKAGES.filter((name) => packageAt(name) === undefined);
if (missing.length > 0) {
  console.log(`skipped: no ${missing.join(', ')} beside this checkout`);
  process.exit();
}
// The kits of earlier releases check the declarations themselves.
const compilerOptions = { target: 'es2023', module: 'nodenext', lib: ['es2023', 'esnext.disposable', 'dom'], strict: true, noEmit: true, skipLibCheck: true, types: ['node'], typeRoots: [dirname(nodeTypes)] };
writeFileSync('tsconfig.types.json', JSON.stringify({ compilerOptions, files: ['programs/types.ts'] }));
function compile(label, args, cwd) {
  const { stdout, status } = spawnSync(process.execPath, [`${compiler}/bin/tsc`, ...args, '--pretty', 'false'], { cwd, encoding: 'utf8' });
  const errors = stdout.split('\n').filter((line) => line.includes('error TS'));
  say(label, status === 0 ? 'yes' : `no, ${errors.length} errors: ${errors.slice(0, 5).join(' | ')}`);
  if (status !== 0) process.exitCode = 1;
}
compile('they compile', ['-p', 'tsconfig.types.json']);
