import { broadcast, digests, flipped, isHash, isPayload, returning, withBody } from './one-holder.ts';

/** Member 0 has all messages, as has member 1, and bends what it tells the one that returns. */
function despiteLyingHolder(Host, lie) {
  const bend = (message, from, to) => (from === 0 && to === 6 ? lie(message) : [message]);
  const { timed, back } = returning(7, 70, { Host, holders: 2, silent: 0, bend });
  timed.advance(10_000);
  return { timed, isComplete: `${digests(timed, back)}` === `${digests(timed, 1)}` };
}

const hasDigests = (message) => isHash(message) && message.body.digests.length > 0;
const hasHash = (message) => isHash(message) && message.body.hash.length > 0;

/** Scenes that return whether members on these hosts did what is promised. */
export const HASH_PLOTS = {
  'one holder': (Host) => {
    const { timed, sender, back } = returning(4, 70, { Host });
    timed.advance(1_500);
    return timed.delivered(back, sender) === 70 && timed.faults.length === 0;
  },
  'one holder, or skipping': (Host) => {
    const delayMs = (from, to) => (from === 0 && to === 3 ? 900 : 1);
    const { timed, sender, back } = returning(4, 70, { Host, silent: 0, delayMs });
    timed.advance(20_000);
    return timed.delivered(back, sender) === 70;
  },
  'no second voucher': (Host) => {
    const bend = (m, from) =>
      from === 1 && hasHash(m) ? [withBody(m, { hash: flipped(m.body.hash) })] : [m];
    const { timed, sender, back } = returning(4, 70, { Host, bend });
    timed.advance(5_000);
    return timed.delivered(back, sender) === 0 && timed.faults.length === 0;
  },
  'a false early digest': (Host) => {
    const early = (m) => withBody(m, { digests: m.body.digests.with(0, m.body.digests[0] ^ 1) });
    const { timed, isComplete } = despiteLyingHolder(Host, (m) => [hasDigests(m) ? early(m) : m]);
    return isComplete && `${[...new Set(timed.faults)]}` === 'p6 accuses p0: wrong-hash';
  },
  'a false hash': (Host) => {
    const lie = (m) => [hasHash(m) ? withBody(m, { hash: flipped(m.body.hash) }) : m];
    const { timed, isComplete } = despiteLyingHolder(Host, lie);
    return isComplete && `${[...new Set(timed.faults)]}` === 'p6 accuses p0: wrong-hash';
  },
  'a silent holder': (Host) =>
    despiteLyingHolder(Host, (m) => (hasDigests(m) || isPayload(m) ? [] : [m])).isComplete,
  'a voucher that skipped': (Host) => {
    let isHidden = true;
    const bend = (m, from, to) => (isHidden && from === 0 && to === 3 && m.kind !== 'status' ? [] : [m]);
    const { timed, ids } = returning(4, 70, { Host, silent: 0, bend });
    timed.advance(10_000);
    isHidden = false;
    timed.stop(ids[2]);
    broadcast(timed, ids[1], 70);
    timed.stop(ids[1]);
    timed.start(ids[2]);
    timed.advance(1_500);
    return timed.delivered(2, 1) === 140;
  },
};

/** Bugs of the running hashes, each with the plot that shows it. */
export const HASH_MUTANTS = [
  {
    name: 'hash-on-one-word',
    file: 'base/committee/agreed-answers.js',
    find: '>= witnesses',
    replace: '>= witnesses - 1',
    wrong: 'f members vouch for a hash, which may all lie',
    plot: 'no second voucher',
  },
  {
    name: 'hash-needs-one-more',
    file: 'base/committee/agreed-answers.js',
    find: '>= witnesses',
    replace: '> witnesses',
    wrong: 'f+1 vouchers are too few',
    plot: 'one holder',
  },
  {
    name: 'hashes-not-compared',
    file: 'protocol/member/hash-poll.js',
    find: 'this.#answers.values(), toHex)',
    replace: 'this.#answers.values(), () => 0)',
    wrong: 'any f+1 answers count as equal',
    plot: 'no second voucher',
  },
  {
    name: 'hash-accuses-vouchers',
    file: 'protocol/member/hash-poll.js',
    find: 'if (!vouchers.includes(id))',
    replace: 'if (vouchers.includes(id))',
    wrong: 'those that state the right hash are accused',
    plot: 'a false hash',
  },
  {
    name: 'piece-unchecked',
    file: 'protocol/member/proven-digests.js',
    find: 'return bytesEqual(running.value, to);',
    replace: 'return true;',
    wrong: "a holder's digests need not lead to the vouched hash",
    plot: 'a false early digest',
  },
  {
    name: 'hash-forgets-blocks',
    file: 'base/crypto/running-hash.js',
    find: 'sha256(this.#bytes)',
    replace: 'sha256(this.#bytes.subarray(DIGEST_BYTES))',
    wrong: 'the hash of a block does not cover the blocks before it',
    plot: 'a false early digest',
  },
  {
    name: 'holder-never-changes',
    file: 'protocol/member/proven-digests.js',
    find: '!failed.has(id)',
    replace: 'true',
    wrong: 'a holder that does not answer is asked again and again',
    plot: 'a silent holder',
  },
  {
    name: 'skips-despite-holder',
    file: 'protocol/member/skip-ahead.js',
    find: 'if (triesHolder && !isOverdue)',
    replace: 'if (false)',
    wrong: 'a member skips what a slow holder is sending',
    plot: 'one holder, or skipping',
  },
  {
    name: 'hash-not-learned',
    file: 'protocol/member/hash-learner.js',
    find: "effects.push({ kind: 'hashed'",
    replace: "void ({ kind: 'hashed'",
    wrong: 'a member that skipped never vouches again',
    plot: 'a voucher that skipped',
  },
];
