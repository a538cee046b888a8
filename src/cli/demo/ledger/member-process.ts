import { PayloadHasher } from '../../../crypto/index.ts';
import type { Member, Participant } from '../../../member/index.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
  nativeSha256,
  QuorumcastError,
  type Replicated,
  type RunningNode,
  replicate,
  startNode,
} from '../../../node/index.ts';
import { ADVERSARIES } from '../../../simulator/index.ts';
import { reply, reportFailure, runCommands } from '../protocol.ts';
import type { Books, LedgerCommand, LedgerReply, LedgerSetup } from './protocol.ts';
import { type Accounts, ledgerOf, type Payment } from './rules.ts';

/** One member of the ledger, in a process of its own, controlled by the demo that forked it. */
class LedgerProcess {
  #node: RunningNode | undefined;
  #ledger: Replicated<Accounts, Payment, number> | undefined;
  /** Settles when the member has started. Commands may arrive before. */
  #started: Promise<void> = Promise.resolve();

  async run(command: LedgerCommand): Promise<void> {
    switch (command.kind) {
      case 'start':
        this.#started = this.#start(command.setup);
        await this.#started;
        reply({ kind: 'ready' });
        return;
      case 'pay':
        await this.#started;
        return this.#pay(command);
      case 'books':
        await this.#started;
        return reply<LedgerReply>({ kind: 'books', id: command.id, books: await this.#books() });
      case 'stop':
        await this.#ledger?.close();
        await this.#node?.close();
        process.disconnect();
    }
  }

  async #start({ clusterFile, keyFile, dataDir, lies }: LedgerSetup): Promise<void> {
    const cluster = await loadClusterDefinition(clusterFile);
    const options = { cluster, identity: keyFile, dataDir };
    const node = await startNode(options, lies ? { participant: (honest) => corrupt(honest, cluster) } : {});
    this.#node = node;
    node.closed.then(({ error }) => error && reportFailure(error), reportFailure);
    await node.whenReady();
    this.#ledger = await replicate(node, ledgerOf(cluster.members.map(({ name }) => name)));
  }

  async #pay({ id, payment, key }: Extract<LedgerCommand, { kind: 'pay' }>): Promise<void> {
    try {
      const left = await this.#ledger?.submit(payment, { idempotencyKey: key });
      reply<LedgerReply>({ kind: 'paid', id, left });
    } catch (error) {
      const isRefusal = !(error instanceof QuorumcastError) || error.code === 'ERR_REFUSED';
      if (isRefusal) reply<LedgerReply>({ kind: 'paid', id, left: undefined });
    }
  }

  async #books(): Promise<Books> {
    const [node, ledger] = [this.#node, this.#ledger];
    if (node === undefined || ledger === undefined) throw new Error('this member has not started');
    await ledger.sync();
    return { ordered: ledger.state, delivered: await asDelivered(node), index: ledger.index };
  }
}

/** The result of the same rules without the total order, as for a program that reads `deliveries()`. */
async function asDelivered(node: RunningNode): Promise<Accounts> {
  const rules = ledgerOf(
    node
      .peers()
      .map(({ name }) => name)
      .concat(node.name)
      .sort(),
  );
  const accounts = rules.initial();
  const keys = new Set<string>();
  const { delivered } = node.status();
  let index = 0;
  for await (const { senderName: from, text } of node.deliveries()) {
    index += 1;
    const { command, key } = parsed(text());
    if (command !== undefined && !keys.has(`${from} ${key}`)) {
      keys.add(`${from} ${key}`);
      try {
        rules.apply(accounts, command, { from, index });
      } catch {
        // The payment was refused: whether it is funded depends on earlier ones.
      }
    }
    if (index >= delivered) break;
  }
  return accounts;
}

function parsed(text: string): { readonly command?: Payment; readonly key?: string } {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}

function corrupt(honest: Member, cluster: ClusterDefinition): Participant {
  return ADVERSARIES.equivocate.make({
    committee: cluster.committee,
    self: honest.self,
    hasher: new PayloadHasher(nativeSha256, cluster.digest),
    honest,
    report: ({ text }) => reply<LedgerReply>({ kind: 'lie', text }),
  });
}

const member = new LedgerProcess();
runCommands((command: LedgerCommand) => member.run(command));
