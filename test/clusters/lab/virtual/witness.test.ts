import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES } from '../../../../src/base/codec/frame.ts';
import { FrameCursor } from '../../../../src/base/codec/frame-cursor.ts';
import { encodeFrame } from '../../../../src/base/codec/message-codec.ts';
import { Committee } from '../../../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../../../src/base/committee/limits.ts';
import { PayloadHasher, portableSha256 } from '../../../../src/base/crypto/digest.ts';
import { Witness } from '../../../../src/clusters/lab/virtual/witness.ts';

test("a sender's dispersal is a proposal, and another member's statement of the length is not", () => {
  const committee = new Committee(7, 2);
  const events = [];
  const hasher = new PayloadHasher(portableSha256, new Uint8Array(32));
  const witness = new Witness(committee, hasher, (event) => events.push(event));
  const body = { kind: 'dispersal', digest: new Uint8Array(32), length: 5_000 };
  const frame = encodeFrame(1, { kind: 'instance', sender: 6, instance: 1, body });
  const cursor = new FrameCursor({ committee, limits: LIMITS_DEFAULT, epoch: 1 });
  for (const from of [0, 6]) {
    cursor.open(frame.subarray(FRAME_HEADER_BYTES));
    while (cursor.next()) witness.hear(from, cursor, 0);
  }
  expect(events).toMatchObject([{ node: 6, statement: 'initial' }]);
});
