// Rules with users, for the tests. Each user has one note, and so has each key without a user.
// biome-ignore lint/correctness/noUnresolvedImports: the package imports itself by its name
import { Refusal } from 'quorumcast';
import { withUsers } from 'quorumcast/users';
import * as v from 'valibot';

export default withUsers(
  {
    name: 'notes',
    clients: true,
    publicAccess: { values: ['open'] },
    command: v.variant('type', [
      v.object({ type: v.literal('who') }),
      v.object({ type: v.literal('write'), text: v.string() }),
      v.object({ type: v.literal('put'), key: v.array(v.string()), value: v.unknown() }),
      v.object({ type: v.literal('remind'), inMs: v.number() }),
    ]),
    transact: {
      who: (_tx, _command, { user }) => user ?? null,
      write(tx, { text }, { user, from }) {
        if (user !== undefined && !user.roles.includes('writer')) throw new Refusal('not-allowed');
        tx.put(['note', user?.id ?? from], text);
      },
      put: (tx, { key, value }) => tx.put(key, value),
      remind: (tx, { inMs }, { now }) => tx.wakeAt(now + inMs, ['reminder']),
    },
    onWake: (tx, key) => tx.put(['open', ...key], true),
    clientQueries: {
      note: (view, _, { user, client }) => view.get<string>(['note', user?.id ?? client ?? '']) ?? null,
    },
  },
  { claims: ['name'], sessionsMax: 40 },
);
