import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readModule } from '../../../../src/clusters/host/bundler/modules.ts';
import { folderForTest, write } from '../../../kit/workshop.ts';

test('a library may have a NUL character, and a source of the rules may not', () => {
  const folder = folderForTest();
  const code = "export default '\0';";
  write(folder, { 'node_modules/tiny/index.js': code, 'rules.js': code });
  expect(readModule(join(folder, 'node_modules/tiny/index.js'))).toBe(code);
  expect(() => readModule(join(folder, 'rules.js'))).toThrow('without a byte order mark');
});
