// Writes `race`: what `quorumcast new --template game` writes, without its packed copy of quorumcast.
import { rmSync } from 'node:fs';
import { cli, stored } from '../programs/kit.mjs';

const { code, stderr } = await cli(['new', stored('race'), '--template', 'game']);
if (code !== 0) throw new Error(stderr);
rmSync(stored('race/vendor'), { recursive: true });
