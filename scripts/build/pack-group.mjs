#!/usr/bin/env node
/** Writes the package for groups, `quorumcast-group-VERSION.tgz`, into the current folder, and prints its name: `npm run pack:group`. */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { packGroupPackage } from '../../dist/cli/project/group-package.js';
import { VERSION } from '../../dist/node/calls/node.js';

const name = `quorumcast-group-${VERSION}.tgz`;
writeFileSync(name, packGroupPackage(fileURLToPath(new URL('../..', import.meta.url))));
console.log(name);
