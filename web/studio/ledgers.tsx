import { Icon, type IconKind } from '../common/icon.tsx';
import { ledgerOf, PAYMENTS, type Payment } from './engine/ledger.ts';
import { type MessageName, type OrderRun, type OrderView, WATCHED } from './engine/order-run.ts';
import { nameOf } from './engine/order-sentence.ts';

interface LedgersProps {
  readonly run: OrderRun;
  readonly step: number;
}

/** A payment in a ledger, and after which cut it came. */
interface Entry extends MessageName {
  readonly cut: number | undefined;
}

/** What payments come to at each watched member: booked as they arrive, and in the one order. */
export function Ledgers({ run: { views }, step }: LedgersProps) {
  const watched = views.slice(0, WATCHED);
  const arrived = watched.map((view) => arrivedAt(view, step));
  const ordered = watched.map((view) => orderedAt(view, step));
  const isComplete = arrived.every((entries) => entries.length === PAYMENTS.flat().length);
  const differ = new Set(arrived.map((entries) => balancesOf(entries).join())).size > 1;
  const ahead = Math.abs((ordered[0]?.length ?? 0) - (ordered[1]?.length ?? 0));
  return (
    <div class="ledgers">
      <Comparison
        title="Booked as they arrive"
        verdict={
          !isComplete
            ? ['unknown', 'payments are still arriving']
            : differ
              ? ['bad', 'the same payments, different balances']
              : ['unknown', 'equal this time, by luck']
        }
        ledgers={arrived}
        differ={isComplete && differ}
      />
      <Comparison
        title="Booked in the one order"
        verdict={
          ahead === 0
            ? ['good', 'equal balances']
            : ['good', `equal as far as both are: one is ${ahead} ahead`]
        }
        ledgers={ordered}
        differ={false}
      />
    </div>
  );
}

function arrivedAt({ arrivals }: OrderView, step: number): readonly Entry[] {
  return arrivals.flatMap(({ step: at, sender, message }) =>
    at > step || message === undefined ? [] : [{ sender, message, cut: undefined }],
  );
}

function orderedAt({ cuts }: OrderView, step: number): readonly Entry[] {
  return cuts
    .filter((cut) => cut.step <= step)
    .flatMap(({ messages }, index) => messages.map((message) => ({ ...message, cut: index })));
}

function paymentOf({ sender, message }: MessageName): Payment {
  const { to = sender, amount = 0 } = PAYMENTS[sender]?.[message - 1] ?? {};
  return { from: sender, to, amount };
}

function balancesOf(entries: readonly Entry[]): readonly number[] {
  return ledgerOf(entries.map(paymentOf)).balances;
}

interface ComparisonProps {
  readonly title: string;
  readonly verdict: readonly [IconKind, string];
  /** By watched member. */
  readonly ledgers: readonly (readonly Entry[])[];
  /** Whether balances that are not the same are to stand out. */
  readonly differ: boolean;
}

function Comparison({ title, verdict: [kind, words], ledgers, differ }: ComparisonProps) {
  const balances = ledgers.map(balancesOf);
  return (
    <section class="comparison" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <p>
          <Icon kind={kind} />
          <span class={kind === 'bad' ? 'broken' : 'quiet'}>{words}</span>
        </p>
      </header>
      {ledgers.map((entries, member) => (
        <div key={member}>
          <h3>at p{member}</h3>
          <ol>
            {ledgerOf(entries.map(paymentOf)).bookings.map(({ to, amount, accepted }, index) => {
              const { cut, ...name } = entries[index] ?? { cut: undefined, sender: 0, message: 0 };
              return (
                <li key={nameOf(name)} class={cut === undefined ? '' : `cut-${cut % 2}`}>
                  <b>{nameOf(name)}</b>{' '}
                  {accepted ? (
                    `${amount} to p${to}`
                  ) : (
                    <>
                      <s>{`${amount} to p${to}`}</s>
                      <span class="visually-hidden"> refused</span>
                    </>
                  )}
                </li>
              );
            })}
          </ol>
          <dl>
            {balances[member]?.map((balance, account) => (
              <div key={account}>
                <dt>p{account}</dt>
                <dd class={differ && balances.some((other) => other[account] !== balance) ? 'differs' : ''}>
                  {balance}
                </dd>
              </div>
            ))}
          </dl>
        </div>
      ))}
    </section>
  );
}
