// The certificate of `npm run phones`. An iPhone can be told to trust only a certificate authority, and whoever has the key of a
// trusted authority can pose as any site. So a new authority, which is limited to this computer's addresses, signs one certificate,
// and its key is never stored.
import { X509Certificate } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { AsnConvert } from '@peculiar/asn1-schema';
import * as asn1 from '@peculiar/asn1-x509';
import * as x509 from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const DAY_MS = 86_400_000;
const VALID_DAYS = 30;
// GnuTLS takes this name for a domain, so it must lie within the authority's name constraints.
const SERVER = 'CN=local-game.invalid';
const FILE = fileURLToPath(new URL('../node_modules/.cache/phones-certificate.json', import.meta.url));

/**
 * @typedef {object} Certificate All in PEM format.
 * @property {string} key The server's private key.
 * @property {string} cert The server's certificate.
 * @property {string} authority The certificate of the authority that has signed it.
 */

/**
 * Returns the stored certificate while it fits, so that friends need not accept another after a restart.
 * @param {string[]} addresses IPv4 addresses.
 * @param {string} [file] Where it is stored.
 * @returns {Promise<Certificate>}
 */
export async function certificateFor(addresses, file = FILE) {
  try {
    const stored = JSON.parse(await readFile(file, 'utf8'));
    const parsed = new X509Certificate(stored.cert);
    const lastsToday = Date.parse(parsed.validTo) > Date.now() + DAY_MS;
    const hasNames = parsed.subject === SERVER && addresses.every((address) => parsed.checkIP(address));
    if (lastsToday && hasNames) return stored;
  } catch {
    // A missing or damaged file is replaced.
  }
  const created = await create(addresses);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, JSON.stringify(created), { mode: 0o600 });
  return created;
}

/** @param {string[]} addresses @returns {Promise<Certificate>} */
async function create(addresses) {
  const authorityKeys = await crypto.subtle.generateKey(ALGORITHM, false, ['sign', 'verify']);
  const serverKeys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const issuer = `CN=Local game ${new Date().toISOString().slice(0, 19).replace('T', ' ')}`;

  /** @param {string} subject @param {CryptoKey} publicKey @param {x509.Extension[]} extensions */
  async function issue(subject, publicKey, extensions) {
    const certificate = await x509.X509CertificateGenerator.create({
      subject,
      issuer,
      publicKey,
      signingKey: authorityKeys.privateKey,
      signingAlgorithm: ALGORITHM,
      // A phone's clock may be behind.
      notBefore: new Date(Date.now() - DAY_MS),
      notAfter: new Date(Date.now() + VALID_DAYS * DAY_MS),
      extensions: [
        ...extensions,
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        await x509.AuthorityKeyIdentifierExtension.create(authorityKeys.publicKey),
      ],
    });
    return certificate.toString('pem');
  }

  const authority = await issue(issuer, authorityKeys.publicKey, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
    limitTo(addresses),
  ]);
  const cert = await issue(SERVER, serverKeys.publicKey, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
    new x509.SubjectAlternativeNameExtension(
      addresses.map((value) => ({ type: /** @type {const} */ ('ip'), value })),
    ),
  ]);
  const key = await crypto.subtle.exportKey('pkcs8', serverKeys.privateKey);
  return { key: x509.PemConverter.encode(key, 'PRIVATE KEY'), cert, authority };
}

/** The authority's name constraints. They are not critical, so that a device that lacks them can still play. @param {string[]} addresses */
function limitTo(addresses) {
  // Without a permitted domain, all domains would be permitted. No site has a name under "invalid".
  const names = [{ dNSName: 'invalid' }, ...addresses.map((address) => ({ iPAddress: `${address}/32` }))];
  const subtrees = names.map((name) => new asn1.GeneralSubtree({ base: new asn1.GeneralName(name) }));
  const constraints = new asn1.NameConstraints({ permittedSubtrees: new asn1.GeneralSubtrees(subtrees) });
  return new x509.Extension(asn1.id_ce_nameConstraints, false, AsnConvert.serialize(constraints));
}
