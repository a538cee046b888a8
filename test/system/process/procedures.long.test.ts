import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { shellWord } from '../../../src/base/shell-word.ts';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { quorumcast, temporaryFolder } from '../../kit/cli.ts';
import { rulesFile } from '../../kit/deployment.ts';
import { variants } from '../../kit/runs.ts';
import { Services } from './services.ts';

const GUIDES = ['operations', 'backup']
  .map((page) => readFileSync(new URL(`../../../docs/clusters/guides/${page}.md`, import.meta.url), 'utf8'))
  .join('\n');
const FOUNDERS = ['p1', 'p2', 'p3', 'p4'];
const ALL = [...FOUNDERS, 'p5'];

const rules = (factor: number): Uint8Array =>
  rulesFile(
    `{ name: 'sum', transact: (tx, add) => tx.put(['sum'], (tx.get(['sum']) ?? 0) + ${factor} * add) }`,
  );

/** A command that the guides must have word for word, with its placeholders filled in. */
function guide(command: string, filled: Record<string, string> = {}): string {
  expect(GUIDES.includes(`quorumcast ${command}`), `the guides have \`quorumcast ${command}\``).toBe(true);
  return Object.entries(filled).reduce(
    (text, [word, value]) => text.replaceAll(word, value),
    `quorumcast ${command}`,
  );
}

/** The command that an output tells its reader to run. */
function printed(output: string, start: string): string {
  const [, command] = new RegExp(`\`(quorumcast ${start}[^\`]*)\``).exec(output) ?? [];
  expect(command, output).toBeDefined();
  return command;
}

const SLOW = { timeout: 2_700_000 };

test.each(
  variants([
    ['with one member down', ['p4']],
    ['with all members up', []],
  ]),
)('every procedure works in the layout that we ship, %s', SLOW, async (_, away: string[]) => {
  const here = new Services();
  const present = (names: string[]) => names.filter((name) => !away.includes(name));
  let [epoch, sum, factor] = [1, 0, 1];
  const add = async (name: string) => {
    const version = factor === 1 ? 1 : 2;
    await here.until(name, async () => {
      const machine = await here.get(name, '/v1/machines/sum');
      return machine?.ready && machine.version === version;
    });
    const { code, stderr } = await here.look(name, 'state', 'submit', '1', '--timeout', '60s');
    expect(code, stderr).toBe(0);
    sum += factor;
  };
  /** The steps of the present procedure. */
  const steps: [name: string, line: string][] = [];
  /** Runs a command of a procedure, and returns its output. The first member that runs it repeats it at once, and gets this exit code. */
  const step = async (name: string, line: string, code = 0) => {
    const output = await here.paste(name, line);
    const kindOf = (text: string) => text.replace(/ p\d .*/, '');
    if (steps.some(([, earlier]) => kindOf(earlier) === kindOf(line))) return output;
    await here.paste(name, line, code);
    steps.push([name, line]);
    return output;
  };
  /** Repeats the steps of a procedure that has ended. A step may be refused, but every member keeps its log and its epoch. */
  const repeatSteps = async (members: string[]) => {
    const logs = () =>
      members.map((name) =>
        readdirSync(here.path(name, 'data/service')).filter((one) => /^data-\d+$/.test(one)),
      );
    const before = logs();
    for (const [name, line] of steps.splice(0))
      expect(await here.paste(name, `${line} || true`)).not.toContain('ERR_INTERNAL');
    await here.inEpoch(epoch, ...members);
    expect(logs()).toEqual(before);
  };
  /** Runs a procedure while a member is down, which then returns. */
  const change = async (members: string[], procedure: () => Promise<unknown>) => {
    await here.down(...away);
    await procedure();
    epoch += 1;
    await here.inEpoch(epoch, ...present(members));
    here.up(...away);
    await here.inEpoch(epoch, ...members);
    await repeatSteps(members);
    await add(members.at(-1));
  };
  const vote = async (output: string, ...voters: string[]) => {
    // The last vote decides, so its repetition meets the change.
    for (const name of voters.slice(0, -1)) await here.paste(name, printed(output, 'cluster vote'));
    await step(voters.at(-1), printed(output, 'cluster vote'));
  };
  const keygen = (name: string) =>
    step(name, guide('keygen p5 --address HOST:PORT', { p5: name, 'HOST:PORT': addresses[name] }));
  const admit = async (propose: string) => {
    const proposed = await step('p1', propose);
    const DIGEST = /the proposal's whole digest: (\w+)/.exec(proposed)[1];
    const filled = { 'MEMBER:PORT': addresses.p1, DIGEST };
    // The command of a member without a supervisor leads to the right one.
    const refusal = await here.paste('p5', `quorumcast run --join ${addresses.p1} --digest ${DIGEST}`, 64);
    const start = guide('service start --join MEMBER:PORT --digest DIGEST', filled);
    expect(printed(refusal, 'service start')).toBe(start);
    expect(await step('p5', start)).toContain('waits for the votes');
    expect((await here.look('p5', 'status')).stderr).toMatch(/votes on proposal .*; p5 joins/);
    expect(await here.get('p5', '/livez')).toMatchObject({ httpStatus: 200 });
    steps.push(['p5', `${start} --set-aside`]);
    await vote(proposed, 'p2', 'p3');
  };

  // The founding. Its files are made in a folder without settings, and installed.
  const cwd = temporaryFolder();
  const addresses: Record<string, string> = {};
  for (const name of ALL) {
    await here.install(name);
    addresses[name] = here.peer(name);
  }
  for (const name of FOUNDERS) await quorumcast(['keygen', name, '--address', addresses[name]], { cwd });
  writeFileSync(join(cwd, 'sum.rules'), rules(1));
  const init = `cluster init ${FOUNDERS.map((name) => `${name}.card.json`).join(' ')} -n shop --rules sum.rules -o cluster.json`;
  expect(await quorumcast(init.split(' '), { cwd })).toMatchObject({ code: 0 });
  for (const name of FOUNDERS) await quorumcast(['cluster', 'sign', '--key', `${name}.key`], { cwd });
  for (const name of FOUNDERS) here.provide(name, join(cwd, 'cluster.json'), join(cwd, `${name}.key`));
  const installed = () => ALL.map((name) => readdirSync(here.path(name, 'etc')));
  const atFirst = installed();
  for (const names of [present(FOUNDERS), away]) {
    here.up(...names);
    for (const name of names) await step(name, guide('service start --found'));
    await here.inEpoch(1, ...names);
  }
  await repeatSteps(FOUNDERS);
  await add('p4');

  await change(FOUNDERS, async () => {
    writeFileSync(here.path('p1', 'work/new rules'), rules(10));
    await vote(await step('p1', guide('rules propose FILE', { FILE: "'new rules'" })), 'p2');
    const [, agree] = /to agree: (.*)/.exec(await here.paste('p3', guide('cluster proposals')));
    await step('p3', `${agree} --wait`);
    factor = 10;
  });

  here.up('p5');
  await change(ALL, async () => {
    await keygen('p5');
    here.pass('p5.card.json', 'p5', 'p1');
    await admit(guide('cluster propose p5.card.json'));
  });

  await change(ALL, async () => {
    const proposed = await step('p2', printed(await keygen('p2'), 'cluster propose'));
    await vote(proposed, 'p1', 'p3', 'p5');
  });

  await change(ALL, async () => {
    addresses.p2 = `127.0.0.1:${(await freePorts(1))[0]}`;
    const move = guide('cluster propose --address p2=HOST:PORT', { 'HOST:PORT': addresses.p2 });
    await vote(await step('p2', move), 'p1', 'p3', 'p5');
  });

  // A lost disk. With one more member down more than f are missing, so the change waits for that one.
  await here.down(...away);
  await here.loseDisk('p3');
  await here.idle(/has no log/, 'p3');
  const PRESENT = /whole digest:? (\w{64})/.exec((await here.look('p1', 'status')).stdout)[1];
  const filled = { 'MEMBER:PORT': addresses.p1, PRESENT };
  const comeBack = guide('service start --lost p3 --join MEMBER:PORT --digest PRESENT', filled);
  expect(await here.paste('p2', comeBack, 78)).toContain('has a log of epoch 5, and has not left');
  const asked = await step('p3', comeBack);
  steps.push(['p3', `${comeBack} --set-aside`]);
  await here.down('p3');
  here.up('p3');
  expect(printed(await here.paste('p3', comeBack), 'cluster vote')).toBe(printed(asked, 'cluster vote'));
  await vote(asked, 'p1', 'p2', 'p5');
  here.up(...away);
  await here.inEpoch(epoch, 'p4');
  await vote(asked, 'p4');
  epoch += 1;
  await here.inEpoch(epoch, ...ALL);
  await repeatSteps(ALL);
  await add('p3');

  await change(FOUNDERS, async () => {
    const proposed = await step('p1', guide('cluster propose --without p4', { p4: 'p5' }));
    await vote(proposed, 'p5', 'p2', 'p3');
  });
  await here.idle(/left the cluster/, 'p5');
  await here.down('p5');
  here.up('p5');
  await here.idle(/left the cluster/, 'p5');

  await change(ALL, () => admit('quorumcast cluster propose p5.card.json'));

  // Four disks are lost. No member begins the cluster anew, although three have its first definition and keys.
  await step('p2', `${guide('backup backup')} --timeout 60s`);
  here.pass('backup', 'p2', 'p1');
  await step('p1', guide('service stop'));
  // Later it would do what it says, and stop the recovered member.
  steps.pop();
  await here.loseDisk('p2', 'p3', 'p4', 'p5');
  await here.idle(/has no log/, 'p2', 'p3', 'p4', 'p5');
  await here.down('p1');
  here.up('p1');
  await here.idle(/was stopped/, 'p1');
  for (const name of ALL) {
    await keygen(name);
    here.pass(`${name}.card.json`, name, 'p1');
  }
  const recover = guide('cluster recover *.card.json --from backup --from /var/lib/quorumcast', {
    '/var/lib/quorumcast': shellWord(here.path('p1', 'data')),
  });
  // The file may have signatures by then, so it is not written again.
  const recovered = await step('p1', recover, 64);
  let signed = '';
  for (const name of ALL) {
    signed = await step(name, printed(recovered, 'cluster sign'));
    here.pass('recovered.json', name, ...ALL);
  }
  const start = printed(signed, 'service start');
  expect(start).toBe(guide('service start recovered.json'));
  await change(ALL, async () => {
    await step('p1', printed(recovered, 'service start'));
    for (const name of present(['p2', 'p3', 'p4', 'p5'])) await step(name, start);
    // The instruction waits for a service that is down.
    for (const name of away) await here.paste(name, `${start} --timeout 100ms`, 2);
  });

  // Every service restarts from its settings alone.
  await here.down(...ALL);
  here.up(...ALL);
  await here.inEpoch(epoch, ...ALL);
  await add('p1');
  for (const name of ALL) {
    expect((await here.look(name, 'state', 'get', 'sum', '--sync')).stdout).toBe(`${sum}\n`);
    expect(here.exits(name)).toBe(0);
  }
  await here.paste('p1', 'quorumcast config check');
  expect(await here.paste('p1', 'quorumcast doctor || test $? = 2')).not.toContain('FAIL');
  expect(installed()).toEqual(atFirst);
});
