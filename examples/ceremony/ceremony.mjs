// Connects a participant to a group and to its storage. The one rule: store first, send afterwards. After a reload the participant
// therefore repeats exactly what it may have sent, and never signs anything else in its place.
import { initialState, Participant } from './participant.mjs';
import { hashOf } from './statements.mjs';

const STATE_VERSION = 1;

/** The options of `joinGroup` that follow from the roster. */
export function groupOptions({ id, members }) {
  const f = Math.floor((Object.keys(members).length - 1) / 3);
  // The longest statement fits into a payload even if every character must be escaped.
  return { name: `ceremony-${id.slice(0, 23)}`, members, f, payloadBytes: 65_536 };
}

/**
 * Runs until the group is closed, and then settles `finished`. `store` keeps one text: `save` must be atomic and durable, and nobody else
 * may use the store meanwhile. `onView` is called after each step.
 * @param {{ roster: import('./lobby.mjs').Roster, name: string, key: import('quorumcast/group').ClientKey,
 *   group: import('quorumcast/group').Group, store: { load(): Promise<string | undefined>, save(text: string): Promise<void> },
 *   onView(view: ReturnType<Participant['view']>): void }} options
 */
export async function runCeremony({ roster, name, key, group, store, onView }) {
  const participant = new Participant(roster, name, key, decodeState(await store.load()));
  const { state } = participant;
  const save = () => store.save(JSON.stringify({ version: STATE_VERSION, checksum: hashOf(state), state }));

  // Steps run one at a time. After a failure none runs any more, because the stored state may be behind.
  let steps = Promise.resolve();
  let fail;
  const failed = new Promise((_, reject) => {
    fail = reject;
  });
  function step(change) {
    steps = steps.then(async () => {
      change();
      await participant.act();
      await save();
      onView(participant.view());
      for (const letter of state.outbox) if (!posted.has(letter)) post(letter).catch(fail);
    });
    steps.catch(fail);
    return steps;
  }

  // No step waits for this: a private message waits for its recipient, who may never connect.
  const posted = new WeakSet();
  async function post(letter) {
    posted.add(letter);
    const { statement, to } = letter;
    // The key makes the group ignore what it has accepted before a reload.
    const [text, options] = [JSON.stringify(statement), { idempotencyKey: hashOf(letter) }];
    await (to === undefined ? group.broadcast(text, options) : group.sendPrivate(to, text, options));
    state.outbox = state.outbox.filter((other) => other !== letter);
  }

  async function readOrder() {
    for await (const { payload, cursor } of group.ordered({ from: state.cursor ?? 'start' })) {
      await step(() => {
        state.cursor = cursor;
        participant.read(payload);
      });
    }
  }

  async function readPrivate() {
    for await (const { payload } of group.privateMessages()) {
      await step(() => participant.read(payload, { isPrivate: true }));
    }
  }

  const finished = Promise.race([Promise.all([step(() => {}), readOrder(), readPrivate()]), failed]).catch(
    (error) => {
      if (error.code !== 'ERR_CLOSED') throw error;
    },
  );

  return {
    finished,
    /** Agrees to sign a text. It is signed once enough participants have agreed. */
    async sign(text) {
      let refusal;
      await step(() => {
        try {
          participant.approve(text);
        } catch (error) {
          refusal = error;
        }
      });
      if (refusal !== undefined) throw refusal;
    },
  };
}

function decodeState(text) {
  if (text === undefined) return initialState();
  const { version, checksum, state } = JSON.parse(text);
  if (version === STATE_VERSION && checksum === hashOf(state)) return state;
  throw new Error(
    'The stored state of this ceremony is damaged, or from another version. Start a new ceremony.',
  );
}
