// `close` with `waitForAbsent`, and the protocols that accept `phasesMax: Infinity`.
import { Bracha87, Committee, CommonSubset, localSubset, portableSha256 } from 'quorumcast/protocols';
import { shown } from '../data/views.mjs';
import { bounded, say, sleep, take } from './kit.mjs';
import { join, NODE, newGroup } from './members.mjs';

{
  const [group, transport] = [newGroup('closing', 4), NODE.createMemoryRelay()];
  const early = await Promise.all([0, 1, 2].map((i) => join(group, i, transport)));
  await early[0].broadcast('before dan came', { waitFor: 'ordered', ...bounded() });
  for (const member of early) await take(member.ordered(bounded()), 1);
  const closing = Promise.all(early.map((member) => member.close({ waitForAbsent: true, timeoutMs: 180_000 })));
  // An ordinary close would end meanwhile.
  await sleep(1_000);
  const dan = await join(group, 3, transport);
  say('an absent member gets from closing ones', (await take(dan.deliveries(bounded()), 1)).map(shown));
  say('nobody is left behind', (await closing).map(({ leftBehind }) => leftBehind));
  await dan.close();
}

const committee = new Committee(4, 1);
/** Lets four members propose, delivers their messages in order, and returns the output of each. */
function outputsOf(create, proposal) {
  const [members, outputs] = [committee.ids.map(create), []];
  const queue = members.flatMap((member, from) => member.propose(proposal).map((effect) => ({ ...effect, from })));
  for (const { kind, from, to, message, output } of queue) {
    if (kind === 'output') outputs[from] = output;
    for (const self of kind === 'broadcast' ? committee.ids : kind === 'send' ? [to] : [])
      queue.push(...members[self].handle(from, message).map((effect) => ({ ...effect, from: self })));
  }
  return outputs;
}
const options = { committee, toss: () => 0, phasesMax: Infinity };
say('Bracha87 accepts no last phase', outputsOf((self) => new Bracha87({ ...options, self }), 1).map(({ value }) => value));
const ofSubset = { ...options, payloadBytesMax: 1, form: 'early', valid: () => true, digestOf: (proposer, payload) => portableSha256(Uint8Array.of(proposer, ...payload)) };
say('localSubset accepts no last phase', outputsOf((self) => new CommonSubset(localSubset({ ...ofSubset, self })), Uint8Array.of(7)).map(() => 'decided'));
process.exit();
