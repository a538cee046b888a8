// Each attack with its negative controls: entries of the thresholds that let it succeed, or `ORDINARY` for a group without the option.
import { MIB } from '../asking.ts';
import * as broadcast from './broadcast-attacks.ts';
import * as rounds from './round-attacks.ts';
import { UNANIMOUS, weakened } from './table.ts';

export const ORDINARY = 'ordinary';
const EARLY = { hasEarlyResults: true };
const MISSING = { mayMissRounds: true };
const SENDS_DIRECTLY = { liarOptions: weakened(EARLY) };
const SHORT_MEMORY = { more: { disk: 'memory', retentionBytes: 8 * MIB } };

const attack = (harm, [liars, n], run, controls, setting = {}) => ({
  harm,
  liars,
  n,
  run,
  controls,
  ...setting,
});

export const ATTACKS = [
  attack('lock a storage', [1, 2], broadcast.lockStorage, [
    ORDINARY,
    { liars: 0 },
    { echoesToReady: 1 },
    { readiesToAmplify: 1 },
  ]),
  attack('lock a storage', [2, 3], broadcast.lockStorage, [
    { liars: 1 },
    { countsSenderEcho: false, echoesToReady: 2 },
  ]),
  attack('forge a message', [1, 3], broadcast.forge, [
    ORDINARY,
    { readiesToAmplify: 1, readiesToDeliver: 2 },
    { readiesToAmplify: 1, witnesses: 1 },
  ]),
  attack('forge a message', [2, 4], broadcast.forge, [ORDINARY]),
  attack('split the order by two messages', [1, 3], broadcast.equivocate, [
    ORDINARY,
    { echoesToReady: 2, echoesToDeliver: 2 },
  ]),
  attack('split the order by two messages', [5, 7], broadcast.equivocate, [
    { echoesToReady: 6, echoesToDeliver: 6 },
  ]),
  attack('split the order by a hasty proposal', [1, 3], broadcast.overtakeLeader, [{ marksToEndRound: 2 }]),
  attack('split the order by a stray mark', [1, 3], broadcast.whisperMark, [
    { ...EARLY, heardMarksToDecide: 1 },
    { marksToDecide: 0 },
  ]),
  attack('have messages skipped', [1, 3], broadcast.causeSkip, [
    { witnesses: 1 },
    { witnesses: 1, dropsToSkip: 1 },
  ]),
  attack('take back a part of the order', [1, 2], broadcast.shortenOrder, [EARLY]),
  // No threshold allows this one. ../second-key.long.test.ts tries it in ordinary groups too.
  attack('take back a private message', [1, 2], broadcast.changeMessageKey, []),
  attack('dictate a 1', [1, 2], broadcast.dictateBit(0), [ORDINARY]),
  attack('dictate a 1', [1, 3], broadcast.dictateBit(0), [ORDINARY]),
  attack('dictate a 0', [1, 3], broadcast.dictateBit(1), [ORDINARY]),
  attack('dictate agreed bytes', [1, 2], broadcast.dictateBytes, [{ hasAgreements: true }]),
  attack('choose the die', [1, 2], rounds.loadDie, [ORDINARY, { dealers: 1 }]),
  attack('choose the die', [2, 3], rounds.loadDie, [{ pointsToOpen: 2 }]),
  attack('choose the die', [2, 4], rounds.loadDie, [ORDINARY]),
  attack(
    'take back a die by direct points',
    [1, 2],
    rounds.revealOnlyDirectly(rounds.roll),
    [EARLY],
    SENDS_DIRECTLY,
  ),
  attack('take back a die by early points', [1, 2], rounds.revealTooEarly, [EARLY], {
    liarOptions: UNANIMOUS,
  }),
  attack('take back sealed answers', [1, 2], rounds.revealOnlyDirectly(rounds.bid), [EARLY], SENDS_DIRECTLY),
  attack('read a sealed bid', [2, 3], rounds.peek, [{ keysToUnseal: 2 }]),
  attack('read a sealed bid', [2, 4], rounds.peek, [ORDINARY]),
  attack('read a sealed bid after a reload', [2, 3], rounds.coaxKey, [{ votesToClose: 2 }]),
  attack('foresee a die after a reload', [2, 3], rounds.coaxPoint, [{ present: 2, dealers: 2 }]),
  attack('cut a turn short', [2, 3], rounds.timeOutAtOnce, [{ votesToClose: 2 }]),
  attack('make a reload cost the turn', [1, 2], rounds.hideQuestion, [MISSING]),
  attack('drop and read a bid', [1, 2], rounds.dropLateBid({ reloads: false }), [MISSING]),
  attack('drop and read a bid after a reload', [1, 2], rounds.dropLateBid({ reloads: true }), [MISSING]),
  attack('hide that states differ', [1, 3], rounds.hideDifference, [{ contributions: 2 }]),
  attack('repeat a stored payload', [0, 3], broadcast.repeatPayload, [{ mayLackPayloads: true }]),
  attack(
    'drop ECHOs that a peer needs',
    [0, 3],
    broadcast.loseEchoes,
    [MISSING, { deliveriesToSettle: 2 }],
    SHORT_MEMORY,
  ),
];
