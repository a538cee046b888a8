// Fixed vectors of `seededRandom` and `assertSame`, computed in Python by the rules of docs/reference/formats/rounds.md.

/** Uses nothing from outside itself, so that its text also runs in a page. */
export async function computeVectors({ seededRandom, assertSame }) {
  const seed = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855';
  const { integer, shuffled } = seededRandom(
    Uint8Array.from(seed.match(/../g), (byte) => Number(`0x${byte}`)),
  );
  const top = Number.MAX_SAFE_INTEGER;
  let deep = [];
  for (let depth = 1; depth < 20_000; depth += 1) deep = [deep];
  const states = [
    { a: 1 },
    [undefined, null, false, true, Number.NaN, -0, 0.1, 5e-324, -Infinity, -255n, 'é😀\ud800'],
    { ä: 0, a: 1, Z: 2, 9: 3, 10: 4, '\uffff': 5, '😀': 6 },
    new Map([
      ['b', new Set([2, 1])],
      [[], [new Date(1), Uint8Array.of(1, 2), Int16Array.of(-2)]],
    ]),
    deep,
  ];
  const contributions = {};
  async function gather(topic, payload) {
    contributions[topic] = Array.from(payload, (byte) => byte.toString(16).padStart(2, '0')).join('');
    return { contributions: [{ payload }] };
  }
  for (const [at, state] of states.entries()) await assertSame({ members: ['anna'], gather }, `${at}`, state);
  return {
    dice: Array.from({ length: 12 }, () => integer(1, 6)),
    deck: shuffled('ABCDEFGHIJKLM').join(''),
    // This range skips almost half of all words.
    wide: Array.from({ length: 4 }, () => integer(0, 2 ** 31)),
    edges: [
      integer(5, 5),
      integer(-3, 3),
      integer(0, 2 ** 32 - 1),
      integer(top - 9, top),
      integer(-top, 9 - top),
    ],
    contributions,
  };
}

export const VECTORS = {
  dice: [4, 4, 2, 4, 2, 4, 3, 3, 5, 3, 3, 5],
  deck: 'EJDKHBILCGMAF',
  wide: [2118032723, 1887654545, 525325285, 1051184384],
  edges: [5, 0, 1703644794, 9007199254740988, -9007199254740987],
  contributions: {
    'quorumcast/same 0': '01b82ec85e93b0e38bef5a4056df7ca4e8d7b44bb2d17bede804d7011dcb56f812',
    'quorumcast/same 1': '01ee2a605a4a4e148ba5333f2ce9555d3d3228d451bc436c4ff1aeb364842aaa81',
    'quorumcast/same 2': '01352564cb4c9c5260fd7650bc9c25894888f52cdf23ab6b2e52744641cab57b7a',
    'quorumcast/same 3': '0195b7c9eb6578d50a283dc29eb80d15207944b9f3ffa1d9fbdd714f2be252b953',
    'quorumcast/same 4': '019fa84402a6873372e2ff6b1a1d679cec8517b3507608fce7fddbfee8c6002dae',
  },
};
