import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import { connect, type TLSSocket } from 'node:tls';
import { WIRE_VERSION_MAX, WIRE_VERSION_MIN } from '../../../base/codec/frame.ts';
import {
  decodeHandshake,
  encodeHandshake,
  type HandshakeMessage,
  type Hello,
  LOG_ID_BYTES,
} from '../../../base/codec/handshake.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { FrameReader } from '../../../host/transport/frame-reader.ts';
import type { ClusterDefinition } from '../membership/definition/definition.ts';
import type { Identity } from '../membership/identity/identity.ts';
import { parseAddress } from '../platform/address.ts';
import { dialOptions } from './dialler.ts';
import { type DownReason, reasonOfSocketError } from './reasons.ts';
import { peerKey, tlsOptions } from './tls.ts';

/** The result of probing an address of a peer. */
export interface PeerProbe {
  /** `ok`: the peer runs and has the same cluster. `unsure`: it runs, but did not reveal its cluster. */
  readonly outcome: 'ok' | 'unsure' | DownReason;
  /** An explanation for people; may be empty. */
  readonly detail: string;
  /** Milliseconds from dialling until the peer proved its key; undefined if it did not. */
  readonly connectMs: number | undefined;
}

/** The target of a probe. */
export interface ProbeOptions {
  readonly cluster: ClusterDefinition;
  readonly identity: Identity;
  readonly self: NodeId;
  readonly peer: NodeId;
  /** HOST:PORT. */
  readonly address: string;
  readonly timeoutMs: number;
}

/** A digest that no cluster has. A probe sends it so that the peer refuses the hello and names its own cluster. */
const NO_DIGEST = new Uint8Array(32);

/**
 * Dials a peer as this member and reports who answers, without becoming a link. Its hello has a digest that no cluster has,
 * so the peer refuses it before it checks this member's log, and the refusal names the cluster and epoch of the peer. Never
 * rejects.
 */
export function probePeer(options: ProbeOptions): Promise<PeerProbe> {
  const address = parseAddress(options.address);
  if (address === undefined) {
    return Promise.resolve({ outcome: 'name-not-found', detail: 'no address', connectMs: undefined });
  }
  return new Promise((resolve) => {
    const began = performance.now();
    let connectMs: number | undefined;
    const socket = connect({
      ...tlsOptions(options.identity),
      ...dialOptions(address, { round: 0, timeoutMs: options.timeoutMs }),
      servername: '',
      checkServerIdentity: () => undefined,
    });
    const settle = (outcome: PeerProbe['outcome'], detail: string): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve({ outcome, detail, connectMs });
    };
    const timer = setTimeout(() => {
      if (connectMs === undefined) settle('timeout', 'no answer: a firewall may be dropping the packets');
      else settle('unsure', 'it did not answer a hello in time');
    }, options.timeoutMs);
    socket.on('error', (error) => {
      const { reason, detail } = reasonOfSocketError(error);
      settle(reason, detail);
    });
    socket.on('close', () => {
      if (connectMs === undefined) settle('tls-failed', 'the connection ended during the TLS handshake');
      else settle('unsure', 'it closed the connection without a reason');
    });
    socket.on('secureConnect', () => {
      connectMs = performance.now() - began;
      const fault = judgeKey(socket, options);
      if (fault !== undefined) settle(...fault);
      else converse(socket, options, settle);
    });
  });
}

type Settle = (outcome: PeerProbe['outcome'], detail: string) => void;

function judgeKey(socket: TLSSocket, options: ProbeOptions): Parameters<Settle> | undefined {
  const { cluster, self, peer } = options;
  const key = peerKey(socket);
  if (key === 'none') return ['no-certificate', ''];
  const member = key === undefined ? undefined : cluster.memberWithKey(key);
  if (member === undefined) return ['not-a-member', 'another key answers at this address'];
  if (member.id === self) return ['own-identity', 'this address leads to a member with the same key'];
  return member.id === peer ? undefined : ['wrong-member', `${member.name} answers at this address`];
}

function converse(socket: TLSSocket, options: ProbeOptions, settle: Settle): void {
  const reader = new FrameReader();
  socket.on('data', (chunk: Uint8Array) => {
    const fault = reader.push(chunk, (kind, body) => {
      const decoded = decodeHandshake(kind, body);
      if (decoded.ok) hear(decoded.value, options, settle);
      else settle('bad-frame', 'the server at this address does not speak this protocol');
      return false;
    });
    if (fault !== undefined) settle('bad-frame', 'the server at this address does not speak this protocol');
  });
  socket.write(encodeHandshake(strangeHello(options)));
}

function strangeHello({ cluster, self }: ProbeOptions): Hello {
  return {
    kind: 'hello',
    versionMin: WIRE_VERSION_MIN,
    versionMax: WIRE_VERSION_MAX,
    clusterDigest: NO_DIGEST,
    epoch: cluster.epoch,
    member: self,
    logId: new Uint8Array(LOG_ID_BYTES),
    position: 0,
  };
}

function hear(message: HandshakeMessage, { cluster }: ProbeOptions, settle: Settle): void {
  if (message.kind !== 'reject') {
    settle('bad-frame', `it answered the probe with "${message.kind}"`);
    return;
  }
  const { reason, detail } = message;
  if (reason === 'wrong-cluster') {
    const theirs = detail.split(' ').at(-1) ?? '';
    if (theirs === cluster.shortDigest) settle('ok', '');
    else settle('wrong-cluster', `it has cluster ${theirs}, this file is ${cluster.shortDigest}`);
  } else if (reason === 'wrong-direction') {
    settle(
      'unsure',
      'its cluster can be checked only once this node runs, because that peer opens the connection',
    );
  } else if (reason === 'not-a-member') {
    settle('wrong-cluster', 'it does not know the key of this member');
  } else {
    settle(reason, detail);
  }
}
