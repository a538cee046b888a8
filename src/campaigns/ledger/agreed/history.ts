import { isDeepStrictEqual } from 'node:util';
import { ownKey } from '../../../clusters/machine/executor/state/own-keys.ts';
import type { SealOffer } from '../../../clusters/machine/messaging/peer-messages.ts';
import type { Replica } from '../../../clusters/machine/replica/replica.ts';
import { rulesDigest } from '../../../clusters/machine/sandbox/rules-file.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { MachineStatus } from '../../../node/calls/machines.ts';
import type { Auditor } from '../auditor.ts';

/**
 * The checkers `seals` and `rules`. For each seal and each version of the rules, this class
 * remembers what the first correct member reported, and compares all other members with that. A seal covers the state
 * root, the version, and the hashes of all earlier outcomes.
 */
export class History {
  readonly #auditor: Auditor;
  readonly #isSound: (version: number, digest: string) => boolean;
  /** The first report of each seal, by its position in the outcome log. */
  readonly #seals = new Map<string, SealOffer>();
  /** By version: the rules that the first correct member reported. */
  readonly #rules = new Map<number, NonNullable<MachineStatus['rules']>>();

  /** `isSound` says whether a definition has named these rules, and they have no flaw. */
  constructor(auditor: Auditor, isSound: (version: number, digest: string) => boolean) {
    this.#auditor = auditor;
    this.#isSound = isSound;
  }

  /** The highest version with agreed rules that has been in force at any member; 0 if there is none. */
  get version(): number {
    return Math.max(0, ...this.#rules.keys());
  }

  /** Checks what the replica of a correct member shows now. */
  look(member: string, replica: Replica): void {
    for (const offer of replica.sources?.sealStore.offers ?? []) {
      const place = `${offer.base}/${offer.size}`;
      const first = this.#seals.get(place) ?? offer;
      this.#seals.set(place, first);
      if (!isDeepStrictEqual({ ...offer }, { ...first }))
        this.#auditor.report(
          `seals: ${member} has ${JSON.stringify(offer)}, another ${JSON.stringify(first)}`,
        );
    }
    const { version, rules, index, ready } = replica.status();
    const later = this.#rules.get(version + 1);
    if (ready && later !== undefined && index > later.index)
      this.#auditor.report(
        `rules: ${member} has version ${version} at index ${index}, another only until ${later.index}`,
      );
    if (rules === undefined) return;
    if (!this.#rules.has(version)) this.#checkFile(member, replica);
    const first = this.#rules.get(version) ?? rules;
    this.#rules.set(version, first);
    const has = `rules: ${member} has ${JSON.stringify(rules)} as version ${version}`;
    if (!isDeepStrictEqual(rules, first)) this.#auditor.report(`${has}, another ${JSON.stringify(first)}`);
    else if (!this.#isSound(version, rules.digest))
      this.#auditor.report(`${has}, which is flawed or not agreed`);
  }

  /** Checks that the final state contains the file of the rules in force, and no leftovers of any deployment. */
  judge(member: string, replica: Replica): void {
    const store = replica.sources?.sealStore.store;
    this.#checkFile(member, replica);
    const former = Array.from({ length: this.version }, (_, version) => ['rules', version]);
    for (const key of [['uploads'], ['undo'], ...former]) {
      const prefix = ownKey(...key);
      if (store?.get(prefix) !== undefined || store?.range({ prefix, limit: 1 }).length !== 0)
        this.#auditor.report(`bytes: ${member} keeps ${JSON.stringify(key)} after the deployment`);
    }
  }

  #checkFile(member: string, { isCurrent, served }: Replica): void {
    const digest = served?.machine.agreed?.digest;
    if (!isCurrent || digest === undefined) return;
    if (rulesDigest(served?.machine.rulesFile(digest) ?? new Uint8Array(0), nativeSha256) !== digest)
      this.#auditor.report(`rules: the file in force at ${member} is not ${digest}`);
  }

  /** Forgets everything after this index, which a recovery has invalidated. */
  forgetAfter(index: number): void {
    for (const known of [this.#seals, this.#rules] as Map<unknown, { readonly index: number }>[])
      for (const [key, value] of known) if (value.index > index) known.delete(key);
  }
}
