#!/usr/bin/env node
import { appendToLog } from '../clusters/host/logging/log-pipe.ts';
import { runProcess } from './process.ts';
import { ALL_COMMANDS } from './program.ts';

runProcess(ALL_COMMANDS, appendToLog);
