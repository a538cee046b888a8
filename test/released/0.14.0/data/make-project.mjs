// Writes `project`: what `quorumcast new --template group` writes, without its packed copy of quorumcast.
import { rmSync } from 'node:fs';
import { cli, stored } from '../programs/kit.mjs';

const { code, stderr } = await cli(['new', stored('project/dice'), '--template', 'group']);
if (code !== 0) throw new Error(stderr);
rmSync(stored('project/dice/vendor'), { recursive: true });
