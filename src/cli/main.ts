#!/usr/bin/env node
import { runProcess } from './process.ts';
import { ALL_COMMANDS } from './program.ts';

runProcess(ALL_COMMANDS);
