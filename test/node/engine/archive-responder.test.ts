import { expect, test } from 'vitest';
import { ArchiveResponder } from '../../../src/node/engine/archive-responder.ts';
import { decisionOf, PAGE, settle } from '../../host/storage/decisions.ts';
import { HASTY_DISK } from '../../host/storage/images.ts';
import { openStore, temporaryDirectory } from '../../kit/store.ts';

/** A responder whose values are in a file. While `disk.code` is set, files cannot be opened. */
async function responding() {
  const disk = {
    ...HASTY_DISK,
    code: undefined,
    openToRead: (path) =>
      disk.code
        ? Promise.reject(Object.assign(new Error('no'), { code: disk.code }))
        : HASTY_DISK.openToRead(path),
  };
  const store = await openStore(temporaryDirectory(), { disk });
  settle(store, 0, PAGE);
  await store.sync();
  const [sent, errors] = [[], []];
  const responder = new ArchiveResponder({
    archive: store.archive,
    send: ({ to }) => sent.push(to),
    fatal: ({ code }) => errors.push(code),
  });
  /** Values are read in turn, so a further read ends after these. */
  const request = async (peers) => {
    for (const peer of peers) responder.respond(peer, decisionOf(1));
    await store.archive.read(decisionOf(5)).catch(() => undefined);
  };
  return { disk, sent, errors, request };
}

test('a peer has at most eight reads at a time, and takes none from another', async () => {
  const { sent, request } = await responding();
  await request([...Array(20).fill(1), 2]);
  await request([1]);
  expect(sent).toEqual([...Array(8).fill(1), 2, 1]);
});

test('a read that lacks a file descriptor is left to a retry, and any other failure stops the member', async () => {
  const { disk, errors, request } = await responding();
  for (const code of ['EMFILE', 'EIO']) {
    disk.code = code;
    await request([1]);
  }
  expect(errors).toEqual(['ERR_STORAGE_FAILED']);
});
