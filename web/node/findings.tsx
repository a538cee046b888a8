import type { ComponentChildren } from 'preact';
import { Icon } from '../common/icon.tsx';
import { count, list } from '../common/words.ts';
import type { Knowledge } from './watch.ts';

type Evidence = Knowledge['evidence'][number];

/** What does not go on, and why. */
export function Stalled({ reasons }: { readonly reasons: readonly string[] }) {
  if (reasons.length === 0) return null;
  return (
    <section class="stalled" aria-labelledby="stalled">
      <h2 id="stalled">
        <Icon kind="warning" />
        Stalled
      </h2>
      <ul>
        {reasons.map((reason) => (
          <li key={reason}>{reason}</li>
        ))}
      </ul>
    </section>
  );
}

/** Misdeeds of members, with the two statements that prove one. */
export function Misdeeds({ evidence }: { readonly evidence: readonly Evidence[] }) {
  return (
    <Section id="evidence" title="Evidence">
      {evidence.length === 0 ? (
        <p class="quiet">No member has broken the protocol.</p>
      ) : (
        evidence.map((entry) => <Misdeed key={`${entry.name} ${entry.code}`} entry={entry} />)
      )}
    </Section>
  );
}

function Misdeed({ entry: { name, code, count: times, last, proofs } }: { readonly entry: Evidence }) {
  return (
    <article class="misdeed">
      <p>
        <Icon kind="bad" />
        <b>{name}</b> {code} <span class="quiet number">{times === 1 ? 'once' : `${times} times`}</span>
      </p>
      <small>
        last at {new Date(last).toLocaleString()}
        {proofs.length === 0 && '; a suspicion of this node, which proves nothing to others'}
      </small>
      {proofs.slice(0, PROOFS_SHOWN).map(({ instance, statements }) => (
        <figure key={instance} class="proof">
          <figcaption>
            {name} signed two different batches as its instance {instance}:
          </figcaption>
          {statements.map(({ batch, signature }) => (
            <dl key={batch}>
              <dt>batch</dt>
              <dd>
                <code>{short(batch)}</code>
              </dd>
              <dt>signature</dt>
              <dd>
                <code>{short(signature)}</code>
              </dd>
            </dl>
          ))}
        </figure>
      ))}
      {proofs.length > 0 && (
        <small>
          Anyone can check {proofs.length === 1 ? 'it' : `all ${proofs.length}`}:{' '}
          <code>quorumcast evidence export</code>
        </small>
      )}
    </article>
  );
}

const PROOFS_SHOWN = 2;

function short(hex: string): string {
  return `${hex.slice(0, 16)}…`;
}

/** Who reads, and how far behind. */
export function Consumers({ consumers }: { readonly consumers: Knowledge['consumers'] }) {
  return (
    <Section id="consumers" title="Consumers">
      {consumers.length === 0 ? (
        <p class="quiet">No program reads under a name.</p>
      ) : (
        <table>
          <thead class="visually-hidden">
            <tr>
              <th scope="col">Name</th>
              <th scope="col">Behind</th>
            </tr>
          </thead>
          <tbody>
            {consumers.map(({ name, lag, reading }) => (
              <tr key={name}>
                <th scope="row">
                  <b>{name}</b> <span class="quiet">{reading ? 'reading' : 'away'}</span>
                </th>
                <td class="number">{lag === 0 ? 'has everything' : `${count(lag, 'message')} behind`}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </Section>
  );
}

/** The epoch in force, and what the next one waits for. */
export function Epochs({ epochs: { epoch, digest, next } }: { readonly epochs: Knowledge['epochs'] }) {
  return (
    <Section id="epochs" title="Epoch">
      <p>
        {epoch} <span class="quiet">in force, definition</span> <code>{digest}</code>
      </p>
      {next !== undefined && (
        <>
          <p>
            {next.epoch} <span class="quiet">is next, definition</span> <code>{next.digest}</code>
          </p>
          <ul>
            {next.reasons.map((reason) => (
              <li key={reason}>{reason}</li>
            ))}
          </ul>
          {next.givenUp.length > 0 && <p class="quiet">It does without {list(next.givenUp)}.</p>}
        </>
      )}
    </Section>
  );
}

function Section(props: {
  readonly id: string;
  readonly title: string;
  readonly children: ComponentChildren;
}) {
  return (
    <section aria-labelledby={props.id}>
      <h2 id={props.id}>{props.title}</h2>
      {props.children}
    </section>
  );
}
