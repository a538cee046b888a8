import { constants } from 'node:crypto';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import { type Identity, rawPublicKey } from '../membership/identity/identity.ts';

/** The ALPN protocol of links. */
export const ALPN_PROTOCOL = 'quorumcast/1';

/**
 * TLS options for both ends of a link: version 1.3, this member's key, no session tickets. `rejectUnauthorized` is off
 * because these certificates have no authority: `peerKey` and the cluster definition authenticate the peer.
 */
export function tlsOptions(identity: Identity) {
  return {
    ...identity.tlsCredentials(),
    minVersion: 'TLSv1.3',
    maxVersion: 'TLSv1.3',
    ALPNProtocols: [ALPN_PROTOCOL],
    rejectUnauthorized: false,
    secureOptions: constants.SSL_OP_NO_TICKET,
  } as const satisfies SecureContextOptions & { ALPNProtocols: string[]; rejectUnauthorized: boolean };
}

/**
 * The raw public key that the other end has proved to own; 'none' without a certificate, undefined for other keys than
 * Ed25519.
 */
export function peerKey(socket: TLSSocket): Uint8Array | 'none' | undefined {
  const certificate = socket.getPeerX509Certificate();
  return certificate === undefined ? 'none' : rawPublicKey(certificate.publicKey);
}
