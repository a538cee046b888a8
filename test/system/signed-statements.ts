// How each signed statement is made, and the code that receives it.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { toHex } from '../../src/base/bytes.ts';
import { channelFrame } from '../../src/base/codec/channel-frame.ts';
import { laneStatement, rosterOf } from '../../src/base/codec/lanes.ts';
import { PayloadHasher } from '../../src/base/crypto/digest.ts';
import { merkleTree } from '../../src/base/crypto/merkle.ts';
import { Prng } from '../../src/base/prng.ts';
import { QuorumcastError } from '../../src/base/quorumcast-error.ts';
import { requireSuccessor } from '../../src/clusters/host/membership/definition/approvals.ts';
import { ballotBytes } from '../../src/clusters/host/membership/definition/ballot.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { verifySignatures } from '../../src/clusters/host/membership/definition/signatures.ts';
import { memberVerify } from '../../src/clusters/host/membership/document.ts';
import { makeCard, verifyCard } from '../../src/clusters/host/membership/identity/card.ts';
import { signRecordKey, verifyRecordKey } from '../../src/clusters/host/membership/identity/record-key.ts';
import { NODE_PLATFORM } from '../../src/clusters/host/ports/platform.ts';
import { VirtualTimers } from '../../src/clusters/lab/virtual-ports/timers.ts';
import { ClientService } from '../../src/clusters/machine/api/client-service.ts';
import { outcomeOrigin } from '../../src/clusters/machine/outcomes/outcome-log.ts';
import { Registrar } from '../../src/clusters/server/sign-in/registrar.ts';
import { portableCipher } from '../../src/group/links/cipher.ts';
import { PacketLinks } from '../../src/group/links/links.ts';
import { PACKET_KIND } from '../../src/group/links/packet.ts';
import { invitationOf } from '../../src/group/lobby/invitation.ts';
import { isSignedBy, signMessage } from '../../src/group/lobby/messages.ts';
import { isSignedIn, statementOf } from '../../src/group/lobby/table/certificate.ts';
import { isHelloSignedBy, signHello } from '../../src/group/lobby/table/hello.ts';
import { isCodeMessageSignedBy, signCodeMessage } from '../../src/group/lobby/table/short-codes/messages.ts';
import { firstSitting } from '../../src/group/lobby/table/sitting.ts';
import { planOf } from '../../src/group/member/definition.ts';
import { cosign, signedCheckpoint, verifyCheckpoint } from '../../src/proof/checkpoint.ts';
import { approvedBytes, signedBytes, votedBytes } from '../../src/proof/definition.ts';
import { epochEndBytes, formatHandover, handoverCounts } from '../../src/proof/handover.ts';
import { queryBytes, statementBytes } from '../../src/proof/query.ts';
import { signInBytes, signInNonce } from '../../src/proof/sign-in.ts';
import { commandBytes, outcomeRequestBytes } from '../../src/proof/signed-command.ts';
import { proves } from '../../src/protocol/member/proof.ts';
import { takeCard } from '../../src/relay/lanes/standing.ts';
import { startProvider } from '../clusters/server/sign-in/provider.ts';

const { crypto, sha256 } = NODE_PLATFORM;
const QUORUM = ['p0', 'p1', 'p2'];
const ID = 'ab'.repeat(16);
/** In virtual time: later than the end of the test, and early enough for a query. */
const EXPIRES = 290_000;
const HASH = new Uint8Array(32).fill(7);

/** Resolves to whether a call has succeeded. A refusal must be one of the project's errors. */
async function succeeds(call) {
  try {
    return (await call()) !== false;
  } catch (error) {
    if (error instanceof QuorumcastError) return false;
    throw error;
  }
}

const keyOf = ({ kit }) => toHex(kit.key('p0').publicKey);
const lobbyAt = ({ kit }) =>
  invitationOf(sha256(Buffer.from(kit.cluster.record.origin)).subarray(0, 16), kit.key('p0').publicKey);
const sittingAt = (place) =>
  firstSitting({ seats: [{ name: 'Anna', publicKey: keyOf(place) }], data: '' }, 4, {
    unanimousUpTo: 3,
    payloadBytes: 1_024,
  });
const targetOf = ({ kit, machine }) => ({ record: kit.cluster.record.origin, machine });
const serviceOf = ({ kit, machine }) => new ClientService(kit.node('p0').machines.get(machine));

/** A provider and the member that trusts it, with one token for each nonce. */
const staff = { provider: undefined, registrar: undefined, tokens: new Map() };

/** Resolves to the function that stops the provider. */
export async function startSignIn() {
  staff.provider = await startProvider();
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-statements-'));
  const secretFile = join(folder, 'users.secret');
  writeFileSync(secretFile, '0123456789abcdef'.repeat(4), { mode: 0o600 });
  const settings = { issuer: staff.provider.issuer, audience: 'page', secretFile, roles: { Staff: [] } };
  staff.registrar = await Registrar.open(settings, console);
  rmSync(folder, { recursive: true });
  return staff.provider.close;
}

/** An identity that signs the statements with this tag through `sign`. */
function signingAs({ kit }, tag, sign) {
  const key = kit.key('p0');
  const isMeant = (bytes) => Buffer.from(bytes).toString().startsWith(tag);
  return { ...key, sign: (bytes) => (isMeant(bytes) ? sign('p0', bytes) : key.sign(bytes)) };
}

function approval(bytesOf) {
  return {
    make: ({ kit }, sign) =>
      QUORUM.reduce(
        (next, name) => next.withApproval(name, sign(name, bytesOf(next))),
        nextCluster(kit.cluster, kit.retuning),
      ),
    accepts: ({ kit }, next) => succeeds(() => requireSuccessor(kit.cluster, next)),
  };
}

/** `of` chooses the cluster: one that changes with all members, or with a quorum. */
function epochEnd(of, streams) {
  const nextOf = (place) => nextCluster(of(place), { limits: { window: 40 } });
  return {
    make(place, sign) {
      const end = { next: nextOf(place).digest, size: 1, root: HASH, ordered: 1, streams };
      return { ...end, signatures: new Map(QUORUM.map((name) => [name, sign(name, epochEndBytes(end))])) };
    },
    accepts: async (place, handover) =>
      handoverCounts(crypto.verify, handover, of(place), nextOf(place)) || (await isEndedBy(place, handover)),
  };
}

/** Whether a running member adopts this handover and passes it on, when a peer labels it with the present epoch. */
async function isEndedBy({ kit }, handover) {
  const message = { version: 1, epoch: toHex(kit.cluster.digest), handover: formatHandover(handover) };
  const body = Buffer.from(JSON.stringify(message));
  let isPassedOn = false;
  kit.tamper.set('p0', (bytes) => {
    isPassedOn ||= Buffer.from(bytes).includes(toHex(handover.next));
    return bytes;
  });
  kit.network.inject(channelFrame({ topic: 'change', body }, sha256), 'p3', 'p0');
  // A member verifies two handovers of a peer in a second.
  await kit.pass(500);
  return isPassedOn;
}

/** A signed batch is used only as one half of a proof of equivocation. The other half is always true. */
function batch(isInTree) {
  const hasherOf = ({ kit }) => new PayloadHasher(sha256, kit.cluster.digest);
  return {
    make(place, sign) {
      const hasher = hasherOf(place);
      const [one, other] = [HASH, new Uint8Array(32)].map((digest) => hasher.statement(0, 1, digest));
      const tree = merkleTree(sha256, [one, other]);
      const first = isInTree
        ? {
            signature: sign('p0', hasher.groupStatement(0, tree.root)),
            group: { index: 0, count: 2, proof: tree.proof(0) },
          }
        : { signature: sign('p0', one) };
      const second = { batch: new Uint8Array(32), signature: place.kit.key('p0').sign(other) };
      return { sender: 0, instance: 1, statements: [{ batch: HASH, ...first }, second] };
    },
    accepts: (place, proof) => proves(hasherOf(place), memberVerify(place.kit.cluster), proof),
  };
}

/** A statement that is not sent: only its signature is, and the receiver computes the bytes from its own place. */
function implied(bytesOf, key = 'publicKey') {
  return {
    byRecordKey: key === 'recordKey',
    make: (place, sign) => sign('p0', bytesOf(place)),
    accepts: (place, signature) => crypto.verify(place.kit.key('p0')[key], bytesOf(place), signature),
  };
}

/** Runs the links of one member of the group that has the cluster's keys and origin. Returns the packets that it sends to `to`. */
async function packetsOf({ kit }, name, to, sign, received = undefined) {
  const members = Object.fromEntries(kit.names.map((one) => [one, toHex(kit.key(one).publicKey)]));
  const key = { publicKey: members[name], sign };
  const { cluster, self, packetBytes } = planOf('joinGroup', {
    name: kit.cluster.record.origin,
    members,
    key,
  });
  const [timers, prng, sent] = [new VirtualTimers(() => 0), new Prng(1), []];
  const clock = { nowMs: () => 0, wallMs: () => 1, after: timers.after, soon: (run) => timers.after(0, run) };
  const options = { cluster, self, key, packetBytes, clock, messageKey: HASH, cipher: portableCipher };
  const send = (peer, packet) => peer === to && sent.push(packet.slice());
  const links = new PacketLinks(
    { ...options, random: (length) => prng.bytes(length), send, onError: (error) => Promise.reject(error) },
    { claim: () => ({ logId: new Uint8Array(16), position: 0 }) },
  );
  if (received !== undefined) links.receive(received);
  for (let turns = 0; turns < 4; turns += 1) {
    timers.fire();
    await nextTurn();
  }
  return sent;
}

/**
 * By tag. A place is `{ kit, all, machine }`: a running cluster, a definition of the same epoch with `changes: 'all'`, and a machine's
 * name. `make(place, sign)` returns a message whose signatures come from `sign(name, bytes)`, and `accepts(place, message)` gives it to
 * its receiver there. Member p0's identity key also serves as a client's and in groups, so that only the statements differ.
 */
export const STATEMENTS = {
  'quorumcast/card/1': {
    make(place, sign) {
      // `makeCard` refuses to return a card with a wrong signature.
      let signature: Uint8Array;
      const keep = (name, bytes) => {
        signature = sign(name, bytes);
        return place.kit.key(name).sign(bytes);
      };
      const card = makeCard(signingAs(place, 'quorumcast/card/', keep), ['p0.invalid:7400']);
      return { ...card, signature: toHex(signature) };
    },
    accepts: (_, card) => verifyCard(card),
  },
  'quorumcast/record-key/1': {
    make: (place, sign) => signRecordKey(signingAs(place, 'quorumcast/record-key/', sign)),
    accepts: ({ kit }, signed) => verifyRecordKey(signed, kit.key('p0').publicKey),
  },
  'quorumcast/cluster-signature/1': {
    make: ({ kit }, sign) => sign('p0', signedBytes(kit.cluster)),
    accepts: ({ kit }, signature) =>
      verifySignatures(kit.cluster.unsigned().withSignature('p0', signature)).signed.includes('p0'),
  },
  'quorumcast/cluster-approval/1': approval(approvedBytes),
  'quorumcast/cluster-vote/1': approval(votedBytes),
  'quorumcast/ballot/1': {
    make({ kit }, sign) {
      const next = nextCluster(kit.cluster, { ...kit.retuning, machines: ['books', 'state'] });
      const ballot = {
        action: 'propose',
        digest: toHex(next.digest),
        serial: 0,
        definition: JSON.stringify(next),
      };
      return { ...ballot, signature: toHex(sign('p0', ballotBytes(ballot))) };
    },
    accepts: ({ kit }, ballot) => succeeds(() => kit.settle(kit.node('p0').votes.cast(ballot))),
  },
  'quorumcast/epoch-end/1': epochEnd(({ all }) => all, undefined),
  'quorumcast/epoch-end/2': epochEnd(
    ({ kit }) => kit.cluster,
    new Map([...QUORUM, 'p3'].map((name) => [name, 0])),
  ),
  'quorumcast/batch/1': batch(false),
  'quorumcast/batches/1': batch(true),
  'cosignature/v1': {
    byRecordKey: true,
    make({ kit, machine }, sign) {
      const checkpoint = {
        origin: outcomeOrigin(kit.cluster.record.origin, machine, 0),
        size: 1,
        root: HASH,
      };
      const lineOf = (name) => ({
        name,
        publicKey: kit.key(name).recordKey,
        ...cosign((bytes) => sign(name, bytes), checkpoint, 1),
      });
      return signedCheckpoint(crypto, checkpoint, QUORUM.map(lineOf));
    },
    accepts({ kit, machine }, checkpoint) {
      const { origin, keys } = kit.cluster.record;
      const members = kit.names.map((name, id) => ({ name, publicKey: keys[id] }));
      const policy = { origin: outcomeOrigin(origin, machine, 0), members, quorum: QUORUM.length };
      return succeeds(() => verifyCheckpoint(crypto, checkpoint, policy));
    },
  },
  'quorumcast/query-answer/1': implied((place) => {
    const statement = { epoch: place.kit.cluster.epoch, beginning: 0, index: 1, version: 1, answer: '{}' };
    return statementBytes(sha256, targetOf(place), { name: 'balance', args: '' }, ID, statement);
  }, 'recordKey'),
  'quorumcast/command/1': {
    make(place, sign) {
      const about = { client: keyOf(place), id: ID, expires: EXPIRES, version: 1 };
      const unsigned = { ...about, log: serviceOf(place).logName(), command: { to: 'bob', amount: 1 } };
      return { ...unsigned, signature: toHex(sign('p0', commandBytes(sha256, unsigned))) };
    },
    accepts: (place, signed) => succeeds(() => place.kit.settle(serviceOf(place).relay(signed))),
  },
  'quorumcast/query/1': {
    make(place, sign) {
      const request = { name: 'balance', args: '', client: keyOf(place), expires: EXPIRES };
      return { ...request, signature: toHex(sign('p0', queryBytes(sha256, targetOf(place), request))) };
    },
    accepts: (place, request) => succeeds(() => serviceOf(place).queries.authenticate(request)),
  },
  'quorumcast/outcome/1': implied((place) =>
    outcomeRequestBytes(sha256, targetOf(place).record, place.machine, ID),
  ),
  'quorumcast/sign-in/1': {
    async make(place, sign) {
      const bound = { client: keyOf(place), salt: ID };
      const nonce = signInNonce(sha256, { ...bound, log: serviceOf(place).logName(), member: 'p0' });
      const token = staff.tokens.get(nonce) ?? (await staff.provider.token({ nonce }));
      staff.tokens.set(nonce, token);
      return { ...bound, token, signature: toHex(sign('p0', signInBytes(sha256, token))) };
    },
    async accepts(place, request) {
      // These rules have no users, which a member notices only after it has accepted signature and token.
      const machine = { name: place.machine, queries: [], clients: serviceOf(place) };
      const { reason } = await staff.registrar.vouch(machine, 'p0', request).catch((error) => error);
      return ['not-set-up', 'too-many-sessions'].includes(reason);
    },
  },
  'quorumcast/group-link/1': {
    async make(place, sign) {
      const key = place.kit.key('p0');
      const isForPeer = (bytes) => Buffer.from(bytes).includes(place.kit.key('p1').publicKey);
      const [request] = await packetsOf(place, 'p0', 'p1', (bytes) =>
        isForPeer(bytes) ? sign('p0', bytes) : key.sign(bytes),
      );
      return request;
    },
    async accepts(place, request) {
      const packets = await packetsOf(place, 'p1', 'p0', (bytes) => place.kit.key('p1').sign(bytes), request);
      return packets.some(([, kind]) => kind === PACKET_KIND.response);
    },
  },
  'quorumcast/lobby-message/1': {
    make: (place, sign) =>
      signMessage(
        lobbyAt(place),
        { sign: (bytes) => sign('p0', bytes) },
        { kind: 'beat', stamp: 1, present: [] },
      ),
    accepts: (place, signed) => isSignedBy(lobbyAt(place), keyOf(place), signed),
  },
  'quorumcast/table-hello/1': {
    make: (place, sign) =>
      signHello(
        lobbyAt(place),
        { publicKey: keyOf(place), sign: (bytes) => sign('p0', bytes) },
        { kind: 'knock', name: 'Zoe' },
      ),
    accepts: (place, signed) => isHelloSignedBy(lobbyAt(place), keyOf(place), signed),
  },
  'quorumcast/table-code/1': {
    make: (place, sign) =>
      signCodeMessage(
        lobbyAt(place),
        { sign: (bytes) => sign('p0', bytes) },
        { kind: 'round', subject: keyOf(place), commitments: [] },
      ),
    accepts: (place, signed) => isCodeMessageSignedBy(lobbyAt(place), keyOf(place), signed),
  },
  'quorumcast/table-sitting/1': {
    make: (place, sign) => sign('p0', statementOf(lobbyAt(place), sittingAt(place))),
    accepts: (place, signature) =>
      isSignedIn(sittingAt(place), statementOf(lobbyAt(place), sittingAt(place)), { at: 0, signature }),
  },
  'quorumcast/relay-lane/1': {
    async make(place, sign) {
      const { publicKey } = place.kit.key('p0');
      const [roster, site] = [rosterOf([publicKey]), HASH.subarray(16)];
      const signature = await sign('p0', laneStatement('/room', site, roster));
      return { roster, proof: { publicKey, site, signature } };
    },
    accepts(_, card) {
      const { publicKey, statement, signature } = takeCard({ address: '', isExtra: false }, card, '/room');
      return crypto.verify(publicKey, statement, signature);
    },
  },
  'quorumcast/group-key-check/1': implied(() => Buffer.from('quorumcast/group-key-check/1\0')),
};
