// A liar can find two knocks of its own with one code, in 2^40 steps. Here all knocks have one code, which spares that search.
import { afterAll, expect, test } from 'vitest';
import { patchedCopy } from '../../../../scripts/lab/patched-copy.mjs';

const copy = patchedCopy([
  {
    file: 'group/lobby/table/hello.js',
    find: "derive('table-knock', id, writeHolder(new ByteWriter(), knock).take())",
    replace: "derive('table-knock', id)",
  },
]);
afterAll(copy.remove);

const holderOfBen = ({ status }) => status.seats.find(({ name }) => name === 'Ben').publicKey;

/** Three of four members show a knock of Mal. His other device is ready to ask for Ben's seat. */
async function meet() {
  const { Evening } = await copy.load('campaigns/tables/evening.js');
  const evening = new Evening({ isIdle: true });
  const [anna, , cleo, dan] = await evening.begin(4);
  const voters = [anna, cleo, dan];
  const mal = await evening.device('Mal').open({ name: 'Mal' });
  await evening.until(() => voters.every(({ status }) => status.knocks.length === 1));
  const twin = evening.device('twin');
  twin.isOffline = true;
  await twin.open({ name: 'Ben' });
  return { evening, voters, mal, twin, code: anna.status.knocks[0].code, ben: holderOfBen(anna) };
}

test('the twin does not replace a listed knock', async () => {
  const { evening, voters, twin } = await meet();
  twin.isOffline = false;
  const shown = new Set();
  voters[0].table.subscribe(({ knocks }) => shown.add(knocks.map(({ name }) => name).join()));
  await evening.until(() => twin.status.state === 'knocking');
  await evening.world.pass(5_000);
  expect([...shown]).toEqual(['Mal']);
});

// The first knock lapses about ten seconds after its device has gone, and a status follows up to a second later.
test.each([8_000, 9_000, 9_250, 9_500, 9_750, 10_000])(
  'a tap on Mal, %i ms after his knock has ended, gives his twin no vote',
  async (afterMs) => {
    const { evening, voters, mal, twin, code, ben } = await meet();
    mal.kill();
    twin.isOffline = false;
    evening.relay = (packet) => {
      for (const ms of packet.from === twin ? [0, 200, 400, 600, 800] : [0]) evening.deliver(packet, ms);
    };
    await evening.world.pass(afterMs);
    const tapping = voters.filter(({ status }) => status.knocks[0]?.name === 'Mal');
    await evening.world.wait(Promise.all(tapping.map(({ table }) => table.approve(code))));
    await evening.world.pass(12_000);
    expect(holderOfBen(voters[0])).toBe(ben);
    expect(voters[0].status.knocks).toMatchObject([{ name: 'Ben', approvedBy: [] }]);
  },
);
