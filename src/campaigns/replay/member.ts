import { toHex } from '../../base/bytes.ts';
import { ClientService } from '../../clusters/machine/api/client-service.ts';
import { Replica } from '../../clusters/machine/replica/replica.ts';
import { encodeRulesFile } from '../../clusters/machine/sandbox/rules-file.ts';
import { type AnyMachine, machinesOf } from '../../clusters/member/replicate.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { keyPairOf } from '../../host/signatures/signature.ts';
import { commandBytes } from '../../proof/signed-command.ts';
import type { EpochMember, World } from '../epochs/member.ts';
import { QuorumMember } from '../epochs/quorum/member.ts';
import type { ReplayPlan } from './plan.ts';

/** The machine with agreed rules. Its name is as long as `state`, so that one exchange of bytes turns one into the other. */
export const BOOKS = 'books';
/** Events that a correct member logs only if its own code has failed. */
const FAILURES = [
  'channel.failed',
  'epoch.trouble',
  'proposal.trouble',
  'listener.threw',
  'machine.diverged',
];
const COMMAND_LIFE_MS = 300_000;

/** The rules of `BOOKS` in one version. A command returns how often its author has had it applied. */
export function booksRules(version: number): Uint8Array {
  const code = `"use strict"; var quorumcastRules = { default: {
    name: '${BOOKS}', clients: true,
    transact(tx, command, { client, from }) {
      const key = ['times', client ?? from, String(command?.id).slice(0, 40)];
      tx.put(key, (tx.get(key) ?? 0) + 1);
      if (client && tx.get(key) > 1) tx.put(['twice'], key);
      tx.put(['count'], (tx.get(['count']) ?? 0) + 1);
      tx.emit('done', ${version});
      return tx.get(key);
    },
    ${version > 1 ? `stateVersion: ${version}, migrate(tx) { tx.put(['version'], ${version}); },` : ''}
  } };`;
  return encodeRulesFile({ code }, nativeSha256);
}

/** A correct member beside the replaying liar. It also serves a client of the machine `BOOKS`. */
export class CorrectMember extends QuorumMember {
  /** Whether its client still waits for the outcome of a command. */
  clientWaits = false;
  readonly #world: World;
  readonly #fetchesHistory: boolean;
  readonly #lies: (name: string) => boolean;
  readonly #client: ReturnType<typeof keyPairOf>;
  #relaying: Replica | undefined;

  constructor(world: World, name: string, plan: ReplayPlan, lies: (name: string) => boolean) {
    super(world, name, false, plan.hasShortLogs);
    this.#fetchesHistory = plan.fetchesHistory;
    this.#world = world;
    this.#lies = lies;
    this.#client = keyPairOf(world.prng.bytes(32));
  }

  get books(): AnyMachine | undefined {
    return this.node && machinesOf(this.node).get(BOOKS);
  }

  get #replica(): Replica | undefined {
    const replica = this.node?.machines.get(BOOKS);
    return replica instanceof Replica ? replica : undefined;
  }

  override look(): void {
    super.look();
    const books = this.#replica;
    if (this.clientWaits && books?.status().ready === true && this.#relaying !== books)
      void this.#relay(books);
  }

  override describe(): ReturnType<EpochMember['describe']> {
    const { state, version, reasons = [] } = this.books?.status() ?? {};
    const client = this.clientWaits ? 'its client waits' : 'its client is served';
    return [super.describe(), `${BOOKS} ${state} in version ${version}`, ...reasons, client].join('; ');
  }

  protected override settings(): ReturnType<EpochMember['settings']> {
    const { options, internals } = super.settings();
    return { options: { ...options, history: this.#fetchesHistory && 'available' }, internals };
  }

  /** A command that a liar sends again is the liar's own. */
  protected override isCorrect(name: string): boolean {
    return !this.#lies(name);
  }

  protected override onLogged(event: string): void {
    if (FAILURES.includes(event)) this.#world.auditor.report(`errors: ${this.name} logs ${event}`);
  }

  /** Sends a new command of the client. It may be lost with the process, or be refused after a deployment. */
  async #relay(books: Replica): Promise<void> {
    const { prng, auditor, cluster } = this.#world;
    this.#relaying = books;
    try {
      const service = new ClientService(books);
      const id = toHex(prng.bytes(16));
      const unsigned = {
        log: service.logName(),
        client: toHex(this.#client.publicKey),
        id,
        expires: cluster.nowMs + COMMAND_LIFE_MS,
        version: books.status().version,
        command: { id },
      };
      const signature = toHex(this.#client.sign(commandBytes(nativeSha256, unsigned)));
      const { refused, result } = await service.relay({ ...unsigned, signature });
      if (refused !== undefined) auditor.note(`client: ${refused}`);
      else if (result === 1) this.clientWaits = false;
      else auditor.report(`once: a client of ${this.name} gets the result ${result}`);
    } catch (error) {
      auditor.note(`client: ${(error as { code?: string }).code}`);
    }
    if (this.#relaying === books) this.#relaying = undefined;
  }
}
