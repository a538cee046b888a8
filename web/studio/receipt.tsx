import { useLayoutEffect, useState } from 'preact/hooks';
import { Endpoint } from '../../src/clusters/client/requests/endpoint.ts';
import { ProofError } from '../../src/proof/error.ts';
import { CONTENTS_PATH, fileBytesMax } from '../../src/proof/layout.ts';
import { breakText } from '../../src/proof/recovery.ts';
import type { VerifiedFile } from '../../src/proof/trie/proof-file.ts';
import type { VerifiedReceipt } from '../../src/proof/verify-receipt.ts';
import { Icon } from '../common/icon.tsx';
import { Text } from '../common/text.tsx';
import { bytes, count, list } from '../common/words.ts';
import { type Claim, type Examination, examine, kindOf, type ReceiptFiles } from './engine/receipt.ts';
import { MerklePath } from './merkle-path.tsx';

type Slot = keyof ReceiptFiles;

/** No cluster allows a longer message. */
const FILE_BYTES_MAX = 67_108_864;

const SLOTS: readonly (readonly [Slot, string, string])[] = [
  ['receipt', 'Receipt', 'of a message; or the outcome of a command, or the proof of a value'],
  ['trust', 'Cluster file or policy', 'tells whose signatures count: take it from a source that you trust'],
  ['payload', 'Message', 'optional: is compared with the hash in the receipt'],
];

/** A file of the record at the node that has served this page. Nothing that it gives is believed. */
async function fromNode(path: string): Promise<Uint8Array | undefined> {
  const request = {
    accept: path === CONTENTS_PATH ? [] : [404],
    deadlineMs: 30_000,
    bytesMax: fileBytesMax(path),
  };
  const { status, bytes: body } = await new Endpoint('./v1/record/').bytes(path, request).catch(() => {
    throw new ProofError(
      'missing',
      'a digest has no keys, and the server of this page does not give the record',
      'add the cluster file',
    );
  });
  return status === 404 ? undefined : body;
}

/** Checks a receipt in the browser, and shows what it proves. Files can be dropped anywhere, and a receipt can be pasted. */
export function ReceiptView() {
  const [files, setFiles] = useState<ReceiptFiles>({});
  const [names, setNames] = useState<Partial<Record<Slot, string>>>({});
  const [problem, setProblem] = useState('');
  const [digest, setDigest] = useState('');
  const [found, setFound] = useState<Examination>();
  const give = (slot: Slot, name: string | undefined, contents: Uint8Array | string | undefined): void => {
    setFiles((before) => ({ ...before, [slot]: contents }));
    setNames((before) => ({ ...before, [slot]: name }));
  };
  const open = async (chosen: FileList | null | undefined, slot?: Slot): Promise<void> => {
    setProblem('');
    const opened = new Map<Slot, [name: string, contents: Uint8Array]>();
    for (const file of [...(chosen ?? [])]) {
      const read = file.size > FILE_BYTES_MAX ? undefined : await file.arrayBuffer().catch(() => undefined);
      if (read === undefined) {
        setProblem(`${file.name} is no readable file of up to ${bytes(FILE_BYTES_MAX)}. No file was added.`);
        return;
      }
      const contents = new Uint8Array(read);
      opened.set(slot ?? slotOf(contents), [file.name, contents]);
    }
    // Files that come together are judged together. A part of them may verify although the whole does not.
    for (const [filled, [name, contents]] of opened) give(filled, name, contents);
  };
  useLayoutEffect(() => {
    const end = new AbortController();
    const { signal } = end;
    const onDrop = (event: DragEvent): void => {
      event.preventDefault();
      void open(event.dataTransfer?.files);
    };
    const onPaste = ({ clipboardData, target }: ClipboardEvent): void => {
      if (target instanceof HTMLInputElement && target.type === 'text') return;
      const text = clipboardData?.getData('text') ?? '';
      if (text !== '') give('receipt', 'pasted text', text);
    };
    addEventListener('dragover', (event) => event.preventDefault(), { signal });
    addEventListener('drop', onDrop, { signal });
    addEventListener('paste', onPaste, { signal });
    return () => end.abort();
  }, []);
  useLayoutEffect(() => {
    let isCurrent = true;
    // The verdict on earlier files must not stand beside the new ones.
    setFound(undefined);
    if (files.receipt !== undefined)
      void examine(files.receipt, files, { digest, fetch: fromNode }).then(
        (result) => isCurrent && setFound(result),
      );
    return () => {
      isCurrent = false;
    };
  }, [files, digest]);
  return (
    <main class="receipt">
      <p class="quiet">
        Drop the files anywhere on this page, or paste a receipt. They do not leave this browser.
      </p>
      <ul class="slots">
        {SLOTS.map(([slot, title, about]) => (
          <li key={slot}>
            <label class="opener">
              {title}
              <input
                type="file"
                onChange={async ({ currentTarget }) => {
                  await open(currentTarget.files, slot);
                  // Otherwise the same file could not be chosen again.
                  currentTarget.value = '';
                }}
              />
            </label>
            <p>
              {names[slot] === undefined ? (
                <small>{about}</small>
              ) : (
                <>
                  <Text>{names[slot]}</Text>
                  <button
                    type="button"
                    class="plain"
                    aria-label={`Remove ${title}`}
                    onClick={() => give(slot, undefined, undefined)}
                  >
                    remove
                  </button>
                </>
              )}
            </p>
          </li>
        ))}
      </ul>
      <label class="digest">
        Or the digest that you trust
        <input
          type="text"
          spellcheck={false}
          autocomplete="off"
          placeholder="64 hexadecimal digits"
          onInput={({ currentTarget }) => setDigest(currentTarget.value.trim().toLowerCase())}
        />
        <small>Without a cluster file, the definitions come from the node that serves this page.</small>
      </label>
      <p role="alert">
        <Text>{problem}</Text>
      </p>
      <div role="status">{found && <Verdict found={found} hasPayload={files.payload !== undefined} />}</div>
      {found !== undefined && found.verdict !== 'refused' && (
        <>
          {!(
            found.verdict === 'verified' &&
            found.verified.kind === 'message' &&
            found.verified.facts.isByRecovery
          ) && <Signers found={found} />}
          <MerklePath claim={found.claim} isVerified={found.verdict === 'verified'} />
        </>
      )}
    </main>
  );
}

function slotOf(file: Uint8Array): Slot {
  const kind = kindOf(file);
  return kind === 'cluster' || kind === 'policy' ? 'trust' : kind;
}

function Verdict({ found, hasPayload }: { readonly found: Examination; readonly hasPayload: boolean }) {
  if (found.verdict === 'refused') {
    return (
      <section class="finding refused">
        <h2>
          <Icon kind="bad" />
          Refused
        </h2>
        <p>
          <Text>{sentence(found.why)}</Text> <Text>{sentence(found.hint)}</Text>
        </p>
      </section>
    );
  }
  if (found.verdict === 'unchecked') {
    return (
      <section class="finding">
        <h2>
          <Icon kind="unknown" />
          Not verified yet
        </h2>
        <p>
          The receipt claims that <Text>{placeOf(found.claim, undefined)}</Text>. Anybody can write such a
          file: add the cluster file or a digest to check its signatures.
        </p>
      </section>
    );
  }
  const { claim, verified, digest } = found;
  const { facts, ignored } = verified;
  return (
    <section class="finding verified">
      <h2>
        <Icon kind="good" />
        Verified
      </h2>
      {verified.kind === 'message' ? (
        <MessageFacts claim={claim} facts={verified.facts} hasPayload={hasPayload} />
      ) : (
        <MachineFacts verified={verified} />
      )}
      {facts.isRetired && (
        <p>Those keys are retired. The keys in force vouch for the same entry, but not for the times.</p>
      )}
      {facts.breaks?.map((one) => (
        <p key={one.epoch}>
          <b>{sentence(breakText(one))}</b>
        </p>
      ))}
      {ignored.length > 0 && (
        <p>
          No signature covers the fields <Text>{ignored.slice(0, 20).join(', ')}</Text>.
        </p>
      )}
      {digest !== undefined && (
        <small>
          This rests on the cluster file of epoch {facts.epoch}, whose digest is{' '}
          <code class="foreign">{digest}</code>.
        </small>
      )}
    </section>
  );
}

function MessageFacts({
  claim,
  facts,
  hasPayload,
}: {
  readonly claim: Claim;
  readonly facts: VerifiedReceipt;
  readonly hasPayload: boolean;
}) {
  return (
    <>
      <p>
        <Text>{placeOf(claim, facts.index)}</Text>.{' '}
        {facts.isByRecovery
          ? "The recovered cluster file keeps this entry. The receipt's own signatures do not count."
          : `${list(facts.signers.map(({ name }) => name))} vouch for it; it takes ${facts.quorum} of ${count(facts.members, 'member')}.`}
      </p>
      <p>
        {hasPayload
          ? 'The given message has the SHA-256 '
          : 'No message was compared. It must have the SHA-256 '}
        <code class="foreign">{facts.digest}</code>.
      </p>
    </>
  );
}

type OfMachine = Exclude<VerifiedFile, { readonly kind: 'message' }>;

function MachineFacts({ verified }: { readonly verified: OfMachine }) {
  const { machine, beginning, index, signers } = verified.facts;
  return (
    <>
      <p>
        {list(signers.map(({ name }) => name))} vouch for this at index {index} of the machine{' '}
        <Text>{machine}</Text>, which began {beginning === 0 ? 'with the order' : `after index ${beginning}`}:
      </p>
      {rowsOf(verified).map(([label, text]) => (
        <p key={label}>
          <b>{label}</b> <Text>{text}</Text>
        </p>
      ))}
    </>
  );
}

function rowsOf({ kind, facts }: OfMachine): (readonly [label: string, text: string])[] {
  const json = (value: unknown): string => JSON.stringify(value) ?? 'none';
  if (kind === 'seal') return [['Seal', `a state under rules version ${facts.version}; it proves no value`]];
  if (kind === 'events')
    return [
      ['Topic', facts.topic],
      ...facts.events.map(({ number, value }) => [`Event ${number}`, json(value)] as const),
    ];
  if (kind === 'value')
    return [
      ['Key', json(facts.key)],
      ['Value', json(facts.value)],
    ];
  if (kind === 'entry')
    return [
      [
        facts.accepted ? 'Accepted' : 'Refused',
        `a ${facts.call} that this file does not show, with the SHA-256 ${facts.input}`,
      ],
    ];
  return [
    ['From', facts.from],
    ['Command', json(facts.command)],
    facts.refused === undefined
      ? ['Result', facts.resultGone ? 'no longer kept' : json(facts.result)]
      : ['Refused', facts.refused],
    ...(facts.events ?? []).map(
      ({ topic, value }, at) => [`Event ${at + 1}`, `${topic} ${json(value)}`] as const,
    ),
    ...(facts.hiddenEvents ? [['Hidden', `${facts.hiddenEvents} more of its events`] as const] : []),
    ...(facts.repeated
      ? [['Repeated', 'an earlier command had its key; this one changed nothing'] as const]
      : []),
  ];
}

function Signers({ found }: { readonly found: Exclude<Examination, { readonly verdict: 'refused' }> }) {
  const isVerified = found.verdict === 'verified';
  const timeOf = (member: string): number | undefined =>
    isVerified ? found.verified.facts.signers.find(({ name }) => name === member)?.time : undefined;
  return (
    <ul class="signers" aria-label="Who signed the root">
      {(isVerified ? found.members : found.claim.names).map((name, at) => {
        const time = timeOf(name);
        return (
          <li key={at} class={time === undefined ? undefined : 'signed'}>
            <Icon kind={time === undefined ? 'unknown' : 'good'} />
            <b>
              <Text>{name}</Text>
            </b>
            <small>
              {time !== undefined && `signed ${new Date(time * 1_000).toLocaleString()}`}
              {time === undefined && (isVerified ? 'not in this receipt' : 'not checked')}
            </small>
          </li>
        );
      })}
    </ul>
  );
}

function placeOf({ message, entry, origin }: Claim, index: number | undefined): string {
  const what = message === undefined ? 'something' : `${message.from}#${message.seq}`;
  const where = index === undefined ? `entry ${entry} of the record` : `message ${index} of the order`;
  return `${what} is ${where} of ${origin.split('/')[1] ?? origin}`;
}

function sentence(text: string): string {
  return text === '' ? '' : `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
