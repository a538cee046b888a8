// What the programs share. Each line they print is one thing to check: `label: value`, compared as a whole, or
// `label has: a:string b:number`, of which all has to stay, while a later version may add to it.
import { spawn } from 'node:child_process';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const labels = new Set();
/** Prints one result. */
export function say(label, value) {
  if (labels.has(label)) throw new Error(`two results are called "${label}"`);
  labels.add(label);
  console.log(`${label}: ${typeof value === 'string' ? value : JSON.stringify(value)}`);
}

function* paths(value, at, depth) {
  if (value === undefined) return; // What may be missing is not to be counted on.
  const kind = Array.isArray(value) ? 'list' : value === null ? 'null' : typeof value;
  if (at !== '') yield `${at}:${kind}`;
  if (value === null || typeof value !== 'object' || depth === 0 || ArrayBuffer.isView(value)) return;
  if (kind === 'list') yield* value.length > 0 ? paths(value[0], `${at}[]`, depth - 1) : [];
  else for (const key of Object.keys(value)) yield* paths(value[key], at === '' ? key : `${at}.${key}`, depth - 1);
}
/** Prints the fields and types of an object, or the members of a list of names: none of them may go. */
export function has(label, value, depth = 3) {
  const found = Array.isArray(value) && typeof value[0] === 'string' ? value : [...paths(value, '', depth)];
  say(`${label} has`, [...new Set(found)].sort().join(' ').replaceAll('\n', ' '));
}

/** Prints how a call ends: `ok`, or the `reason` of a lobby's refusal, or the code or name of another error. */
export async function ends(label, call) {
  try {
    await call();
    say(label, 'ok');
  } catch (error) {
    say(label, error?.reason ?? error?.code ?? error?.name ?? String(error));
  }
}

export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
/** Waits until something is so; gives up after three minutes. */
export async function until(what, test) {
  for (const end = performance.now() + 180_000; ; await sleep(50)) {
    const value = await test();
    if (value) return value;
    if (performance.now() > end) throw new Error(`waited three minutes: ${what}`);
  }
}

/** The next so many of a reader, which is then closed. */
export async function take(reader, count) {
  const found = [];
  for await (const each of reader) if (found.push(each) === count) break;
  return found;
}
/** Only these fields of an object, or of each in a list: a later version may add others. */
export const only = (value, names) => (Array.isArray(value) ? value.map((each) => only(each, names)) : Object.fromEntries(names.split(' ').map((name) => [name, value[name]])));
/** Whether all values have the same JSON. */
export const alike = (values) => new Set(values.map((value) => JSON.stringify(value))).size === 1;

/** A stored file or folder. Only to be read: whatever is opened for writing is a `copyOf` it. */
export const stored = (path) => fileURLToPath(new URL(`../data/${path}`, import.meta.url));
export const textOf = (path) => readFileSync(stored(path), 'utf8');
export const jsonOf = (path) => JSON.parse(textOf(path));
export function copyOf(path, to) {
  cpSync(stored(path), to, { recursive: true, preserveTimestamps: true });
  return resolve(to);
}
export const closeAll = (all) => Promise.all(Object.values(all).map((each) => each.close()));

const manifest = new URL(import.meta.resolve('quorumcast/package.json'));
export const PROGRAM = fileURLToPath(new URL(JSON.parse(readFileSync(manifest, 'utf8')).bin.quorumcast, manifest));
/** Runs `quorumcast ARGS` and gives its exit code, what it printed, and the lines of that as JSON where they are. */
export function cli(args, { input = '', cwd = process.cwd(), env = {} } = {}) {
  return new Promise((done) => {
    const child = spawn(process.execPath, [PROGRAM, ...args], { cwd, env: { ...process.env, NO_COLOR: '1', ...env } });
    let [stdout, stderr] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (text) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text) => (stderr += text));
    child.on('close', (code) => done({ code, stdout, stderr, json: stdout.split('\n').filter((line) => /^\{.*\}$/.test(line)).map((line) => JSON.parse(line)) }));
    child.stdin.on('error', () => {}).end(input);
  });
}

/** The folder of a package that lies in or beside the checkout, or undefined. */
export const packageAt = (name) => ['node_modules/', '../'].map((at) => fileURLToPath(new URL(at + name, manifest))).find((path) => existsSync(`${path}/package.json`));
/** For a call that would otherwise wait for ever for what is not stored. */
export const bounded = () => ({ signal: AbortSignal.timeout(180_000) });

// A part that runs out of time ends what it has started.
process.on('SIGTERM', () => process.exit(124));
