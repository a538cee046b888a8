// Compiles `types.ts` and the released project of the group template against the declarations of a checkout.
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { copyOf, packageAt, say } from './kit.mjs';

const PACKAGES = ['typescript', '@types/node', 'vite', 'vitest', 'valibot'];
const [compiler, nodeTypes] = PACKAGES.map(packageAt);
const missing = PACKAGES.filter((name) => packageAt(name) === undefined);
if (missing.length > 0) {
  console.log(`skipped: no ${missing.join(', ')} beside this checkout`);
  process.exit();
}
// The kits of earlier releases check the declarations themselves.
const compilerOptions = { target: 'es2023', module: 'nodenext', lib: ['es2023', 'esnext.disposable'], strict: true, noEmit: true, skipLibCheck: true, types: ['node'], typeRoots: [dirname(nodeTypes)] };
writeFileSync('tsconfig.types.json', JSON.stringify({ compilerOptions, files: ['programs/types.ts'] }));
function compile(label, args, cwd) {
  const { stdout, status } = spawnSync(process.execPath, [`${compiler}/bin/tsc`, ...args, '--pretty', 'false'], { cwd, encoding: 'utf8' });
  const errors = stdout.split('\n').filter((line) => line.includes('error TS'));
  say(label, status === 0 ? 'yes' : `no, ${errors.length} errors: ${errors.slice(0, 5).join(' | ')}`);
}
compile('they compile', ['-p', 'tsconfig.types.json']);
// The components in `page/` are left out, since later types of React may refuse them.
const project = copyOf('project/dice', 'project');
mkdirSync(`${project}/node_modules/@types`, { recursive: true });
for (const name of PACKAGES) symlinkSync(packageAt(name), `${project}/node_modules/${name}`);
writeFileSync(`${project}/tsconfig.rules.json`, JSON.stringify({ extends: './tsconfig.json', include: ['game*.ts', 'give-up.ts', 'seat.ts', 'standings.ts', 'table.ts', 'watch.ts'] }));
compile('the project compiles', ['-p', 'tsconfig.rules.json'], project);
