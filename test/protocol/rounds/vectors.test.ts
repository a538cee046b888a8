// Fixed vectors of docs/reference/formats/rounds.md. Members of different releases must compute the same, so never change them.
import { expect, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { parseRounds } from '../../../src/group/books/rounds-file.ts';
import { ROUND_MARKER } from '../../../src/group/rounds/round-runner.ts';
import { decodeRound, encodeRound } from '../../../src/protocol/rounds/codec.ts';
import { DIGEST, Scene, sha256 } from './scene.ts';

const TOPIC = toHex(Buffer.from('\x06roll 1'));

test('the ids of rounds', () => {
  const [{ book }] = new Scene(4, 1).members;
  expect(['gather', 'agree', 'random'].map((kind) => book.idOf({ kind, topic: 'roll 1' }))).toEqual([
    'e53c9edf3dcfde534358f75df7f2724833c00cb3ed057230d5a507655f14ba13',
    '967603e665eea34784d5d6839f8c8e11c8740d27596ccb14e283425a764ab29a',
    'e099c1f164629fb352338d6cd30b8a53ab9e8ec80273208532da4b0b590a6ecd',
  ]);
});

test('a draw among members 1 to 3 of four', () => {
  const scene = new Scene(4, 1);
  const name = { kind: 'random', topic: 'roll 1' };
  for (const member of scene.correct) scene.call(member, name);
  scene.settle();
  const [deal, confirm, reveal] = scene.streams[1];
  expect(toHex(sha256(deal))).toBe('3ec912ba071bded3bff74ae66ad83116f61690772faaa4bef9307b186712e092');
  expect(toHex(confirm)).toBe(`06${TOPIC}010000000000000001020000000000000001030000000000000001`);
  expect(toHex(reveal)).toBe(
    `07${TOPIC}` +
      '01675e647e05dae85cf6ffb3bbc39c30e6794ca636ed919678234004134e395a51' +
      '02416516eccbe7117b3e710022b792b75a59cec8d11c03d0ccbf800166809ed710',
  );
  expect(scene.outcomes(name)).toEqual(['b1e80f578ec782f93e6bca0589ba2cdb9bb188809417ee3ba76c207cab306d33']);
});

test('the other messages', () => {
  expect(toHex(ROUND_MARKER)).toBe('ff71756f72756dfe8201');
  const { committee } = new Scene(4, 1);
  for (const [message, hex] of [
    [{ type: 'contribute', value: Uint8Array.of(7) }, `01${TOPIC}07`],
    [{ type: 'propose', value: Uint8Array.of(7) }, `02${TOPIC}07`],
    [{ type: 'accept', members: [0, 3] }, `03${TOPIC}0003`],
    [{ type: 'supply', points: [[2, DIGEST]] }, `05${TOPIC}02${toHex(DIGEST)}`],
  ]) {
    expect(toHex(encodeRound('roll 1', message))).toBe(hex);
    expect(decodeRound(Buffer.from(hex, 'hex'), committee)).toEqual({ topic: 'roll 1', message });
  }
});

test.each([
  ['an unknown type', `08${TOPIC}`],
  ['an empty topic', '0100'],
  ['a topic that is not UTF-8', '0101ff'],
  ['a topic of 129 bytes', `0181${'61'.repeat(129)}`],
  ['a contribution that is too long', `01${TOPIC}${'00'.repeat(16_385)}`],
  ['an empty proposal', `02${TOPIC}`],
  ['a proposal that is too long', `02${TOPIC}${'00'.repeat(1_025)}`],
  ['a member twice', `03${TOPIC}0101`],
  ['a member that does not exist', `03${TOPIC}04`],
  ['a short deal', `04${TOPIC}${'00'.repeat(287)}`],
  ['a long deal', `04${TOPIC}${'00'.repeat(289)}`],
  ['a sequence number beyond 2^53', `06${TOPIC}01${'ff'.repeat(8)}`],
])('a message with %s is ignored', (_, hex) => {
  expect(decodeRound(Buffer.from(hex, 'hex'), new Scene(4, 1).committee)).toBeUndefined();
});

test('the content of the file', () => {
  const scene = new Scene(4, 1);
  const value = Uint8Array.of(7);
  for (const member of scene.correct) scene.call(member, { kind: 'gather', topic: 'roll 1' }, value);
  scene.call(1, { kind: 'gather', topic: 'open' }, value);
  scene.call(1, { kind: 'agree', topic: 'open' }, value);
  scene.settle();
  const seven = '{"base64":"Bw=="}';
  const text =
    '{"index":5,"open":[' +
    `{"kind":"gather","topic":"open","state":{"values":[[1,${seven}]]}},` +
    `{"kind":"agree","topic":"open","state":{"values":[[1,${seven}]],"accepted":{"1":[1]}}}],` +
    '"results":[["e53c9edf3dcfde534358f75df7f2724833c00cb3ed057230d5a507655f14ba13",' +
    `{"index":5,"outcome":[[1,${seven}],[2,${seven}],[3,${seven}]]}]],"forgotten":[]}`;
  expect(scene.save(1)).toBe(text);
  expect(parseRounds(text).open[0].state.values).toEqual([[1, value]]);
});

test('the file with an open draw', () => {
  const scene = new Scene(4, 1);
  for (const member of scene.correct) scene.call(member, { kind: 'random', topic: 'roll 1' });
  for (const member of scene.correct) scene.place(member);
  for (const member of scene.correct) scene.read(member);
  scene.settle([1]);
  const [{ state }] = JSON.parse(scene.save(1)).open;
  const field = { base64: expect.any(String) };
  const fields = Array(4).fill(field);
  const [deal, row] = [
    { seq: 1, key: field, hashes: fields, sealed: fields },
    { 1: 1, 2: 1, 3: 1 },
  ];
  expect(state).toEqual({
    deals: { 1: deal, 2: deal, 3: deal },
    confirmed: { 1: row, 2: row, 3: row },
    chosen: [1, 2],
    revealed: { 1: { 1: field }, 2: { 1: field } },
  });
});
