// How friends reach the table: the link with its QR code, and help if their browser cannot connect to the relay.
import type { Lobby } from 'quorumcast/lobby';
import { useEffect, useMemo, useState } from 'react';
import { renderSVG } from 'uqr';
import { Action } from './parts.tsx';

/** A connection that is only slow gets this long before the page offers help. */
const PATIENCE_MS = 3_000;

export function Link({ lobby, phonesCommand }: { lobby: Lobby; phonesCommand: string }) {
  const { invitation, isHost } = lobby;
  const [isCopied, setCopied] = useState(false);
  const link = `${location.origin}${location.pathname}#${invitation}`;
  const isLocal = /^((.*\.)?localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname);
  const code = useMemo(
    () => `data:image/svg+xml,${encodeURIComponent(renderSVG(link, { border: 4 }))}`,
    [link],
  );
  return (
    <section>
      <label htmlFor="link">
        {isLocal ? 'This link works only on this computer' : 'Share this with the players, and nobody else'}
      </label>
      {isLocal ? (
        <small>
          For friends on your network, run <kbd>{phonesCommand}</kbd>.
        </small>
      ) : (
        <img className="qr" src={code} alt="QR code of the link" />
      )}
      <div className="row">
        <input id="link" value={link} readOnly onFocus={(event) => event.target.select()} />
        <Action run={() => navigator.clipboard.writeText(link).then(() => setCopied(true))}>
          {isCopied ? 'Copied' : 'Copy'}
        </Action>
      </div>
      {isHost && (
        <p className="note">
          Come back to this page after you send the link. Nobody can sit down while you are away.
        </p>
      )}
      {(isLocal || import.meta.env.DEV) && (
        <Action look="quiet" run={() => open(`?player=${Date.now()}#${invitation}`, '_blank', 'noopener')}>
          Open a tab for another player
        </Action>
      )}
    </section>
  );
}

/**
 * Shown while the relay cannot be reached. iOS is reported to load a page after a warning about its certificate, and still to refuse
 * `wss:`. Only the server of `npm run phones` has a certificate to offer.
 */
export function NoRelay({ relay }: { relay: string }) {
  const [help, setHelp] = useState<'certificate' | 'address'>();
  useEffect(() => {
    const timer = setTimeout(async () => {
      const response = await fetch('certificate.crt', { method: 'HEAD' }).catch(() => undefined);
      setHelp(
        response?.headers.get('content-type') === 'application/x-x509-ca-cert' ? 'certificate' : 'address',
      );
    }, PATIENCE_MS);
    return () => clearTimeout(timer);
  }, []);
  if (help === undefined) return null;
  if (help === 'address')
    return <p role="alert">The relay at {relay.replace(/\?.*/, '')} does not answer.</p>;
  return (
    <section id="trust">
      <h2>This browser refuses to connect</h2>
      <p>It does not trust the certificate of the computer that serves the game. On an iPhone or iPad:</p>
      <ol>
        <li>
          In Safari, <a href="certificate.crt">download the certificate</a>, and tap Allow.
        </li>
        <li>Open Settings › Profile Downloaded, and tap Install.</li>
        <li>In Settings › General › About › Certificate Trust Settings, turn on “Local game”.</li>
        <li>Come back, and reload this page.</li>
      </ol>
      <small>
        On other devices, import it as a certificate authority. Do this only if you trust this network and the
        owner of that computer: a forged certificate would let its maker pose as any website. After the game,
        remove it in Settings › General › VPN &amp; Device Management.
      </small>
      <Action run={() => location.reload()}>Reload</Action>
    </section>
  );
}
