// Fixed vectors of docs/reference/formats/ask.md. Members of different releases must compute the same, so never change them.
import { expect, test } from 'vitest';
import { fromHex, toHex } from '../../../src/base/bytes.ts';
import { encodeUtf8 } from '../../../src/base/utf8.ts';
import { AskNotes } from '../../../src/group/ask/ask-notes.ts';
import { ASK_MARKER } from '../../../src/group/ask/ask-runner.ts';
import { decodeTime, encodeTime } from '../../../src/group/ask/time-messages.ts';
import { decodeAsk } from '../../../src/protocol/ask/codec.ts';
import { sha256 } from '../rounds/scene.ts';
import { AskScene } from './scene.ts';
import { ID, SEALED } from './sealed-vector.ts';

const TOPIC = toHex(Buffer.from('\x06hand 1'));

/** Members 1 to 3 of four ask members 0 and 1, and member 1 answers. */
function answered(sealed) {
  const scene = new AskScene(4, 1);
  for (const member of scene.correct) scene.call(member, 'hand 1', { from: [0, 1], sealed });
  scene.answer(1, 'hand 1', '"rock"');
  scene.settle();
  return scene;
}

function finish(scene) {
  for (const member of scene.correct) scene.voteLate(member, 'hand 1');
  scene.settle();
  expect(scene.outcomes('hand 1')).toEqual(['1:"rock"']);
  return scene.streams[1].map(toHex);
}

test('an open round', () => {
  expect(toHex(ASK_MARKER)).toBe('ff71756f72756dfe8301');
  expect(finish(answered(false))).toEqual([`01${TOPIC}000001`, `02${TOPIC}22726f636b22`, `04${TOPIC}`]);
});

test('a sealed round', () => {
  const scene = answered(true);
  const [entry, answer, , key] = finish(scene);
  const { salt, box, text } = scene.said(1)[1];
  expect(scene.members[1].book.idOf('hand 1')).toBe(ID);
  expect(entry).toBe(`01${TOPIC}01${SEALED.publicKey}0001`);
  expect(answer).toBe(`03${TOPIC}${[salt, box, text].map(toHex).join('')}`);
  expect(toHex(salt)).toBe(SEALED.salt);
  expect(toHex(box).match(/.{64}/g)).toEqual(SEALED.box);
  expect(toHex(sha256(text))).toBe(SEALED.textDigest);
  expect(key).toBe(`05${TOPIC}${SEALED.secretKey}`);
});

test('the file `asks`, with an open round and with its result', () => {
  const scene = answered(false);
  const terms = '{"from":[0,1],"sealed":false}';
  const entry = `{"type":"enter","terms":${terms},"key":{"base64":""}}`;
  const rock = '{"base64":"InJvY2si"}';
  const state = `{"entries":{"1":${entry},"2":${entry},"3":${entry}},"holders":[1,2,3],"answers":{"1":{"type":"answer","text":${rock}}},"late":[],"index":0,"keys":{}}`;
  const open = `{"index":4,"open":[{"topic":"hand 1","state":${state}}],"results":[],"forgotten":[]}`;
  expect(scene.save(2)).toBe(open);
  scene.restart(2, open);
  scene.call(2, 'hand 1', { from: [0, 1] });
  finish(scene);
  expect(scene.save(2)).toBe(
    `{"index":7,"open":[],"results":[["${ID}",{"index":7,"terms":${terms},"texts":[[1,${rock}]]}]],"forgotten":[]}`,
  );
});

test('the file `ask-notes`', async () => {
  const content = `{"deadlines":[["${ID}",1800000030000]],"texts":[["${ID}",[[1,{"base64":"InJvY2si"}]]]]}`;
  const written = [];
  const files = { isDurable: true, read: async () => content, write: async (...file) => written.push(file) };
  const notes = await AskNotes.open(files);
  expect([notes.deadlines.get(ID), notes.textsOf(ID)]).toEqual([
    { at: 1_800_000_030_000, isFixed: false },
    [[1, encodeUtf8('"rock"')]],
  ]);
  notes.save();
  await notes.close();
  expect(written).toEqual([['ask-notes', content]]);
});

test('arrears and promised time in the file `ask-notes`', async () => {
  const content =
    `{"deadlines":[["${ID}",1800000030000,false,{"3":1800000045000}]],"texts":[],` +
    '"arrears":[[3,1800000090000,1800000030000,12000,[0,72000,0,0]]]}';
  const written = [];
  const files = { isDurable: true, read: async () => content, write: async (...file) => written.push(file) };
  const notes = await AskNotes.open(files);
  expect(notes.deadlines.get(ID).promised).toEqual({ 3: 1_800_000_045_000 });
  expect(notes.arrears).toEqual([[3, 1_800_000_090_000, 1_800_000_030_000, 12_000, [0, 72_000, 0, 0]]]);
  notes.save();
  await notes.close();
  expect(written).toEqual([['ask-notes', content]]);
});

test('a fixed deadline, and the file `ask-texts-0`', async () => {
  const stored = {
    'ask-notes': `{"deadlines":[["${ID}",1800000030000,true]],"texts":[],"textFiles":1}`,
    'ask-texts-0': `{"texts":[["${ID}",[[1,{"base64":"InJvY2si"}]]]]}`,
  };
  const written = [];
  const write = async (...file) => written.push(file);
  const notes = await AskNotes.open({ isDurable: true, read: async (name) => stored[name], write });
  expect([notes.deadlines.get(ID).isFixed, notes.textsOf(ID)]).toEqual([true, [[1, encodeUtf8('"rock"')]]]);
  notes.save();
  await notes.close();
  expect(written).toEqual([['ask-notes', stored['ask-notes']]]);
});

test.each([
  ['query', { id: ID, serial: 7 }, `0107${ID}`],
  ['reply', { id: ID, serial: 7, leftMs: 30_000 }, `0107${ID}00007530`],
])('a %s about the time left', (_, message, hex) => {
  expect([toHex(encodeTime(message)), decodeTime(fromHex(hex))]).toEqual([hex, message]);
  for (const other of [`02${hex.slice(2)}`, `${hex}00`, hex.slice(0, -2)])
    expect(decodeTime(fromHex(other))).toBeUndefined();
});

test.each([
  ['an unknown type', `06${TOPIC}`],
  ['an empty topic', '0400'],
  ['an entry without terms', `01${TOPIC}`],
  ['an entry of an unknown kind', `01${TOPIC}02`],
  ['a sealed entry with a short key', `01${TOPIC}01${'00'.repeat(31)}`],
  ['a member twice', `01${TOPIC}000101`],
  ['a member that does not exist', `01${TOPIC}0004`],
  ['an empty answer', `02${TOPIC}`],
  ['an answer that is too long', `02${TOPIC}${'00'.repeat(1_025)}`],
  ['a sealed answer without a text', `03${TOPIC}${'00'.repeat(160)}`],
  ['a sealed text that is not padded', `03${TOPIC}${'00'.repeat(160 + 255)}`],
  ['a sealed text that is too long', `03${TOPIC}${'00'.repeat(160 + 1_280)}`],
  ['a vote with a body', `04${TOPIC}00`],
  ['a short key', `05${TOPIC}${'00'.repeat(31)}`],
])('%s is invalid', (_, hex) => {
  expect(decodeAsk(Buffer.from(hex, 'hex'), new AskScene(4, 1).committee)).toBeUndefined();
});
