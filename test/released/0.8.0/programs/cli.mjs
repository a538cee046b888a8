// The new flag, and the package for groups that a new project gets.
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { cli, command, has, say } from './kit.mjs';

say('run has --left-exit-code', (await cli(['run', '--help'])).stdout.includes('--left-exit-code'));
await command('a new project', 'new fresh --template group');
const [file] = readdirSync('fresh/vendor');
const manifest = JSON.parse(execFileSync('tar', ['-xzOf', `fresh/vendor/${file}`, 'package/package.json']));
has('its package', Object.keys(manifest.exports));
has('its commands', Object.keys(manifest.bin));
