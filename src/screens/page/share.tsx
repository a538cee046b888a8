// How friends reach the table: the link with its QR code, and help if their browser cannot connect to the relays.
import type { ComponentChild } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { encode } from 'uqr';
import { Copyable } from './copy.tsx';
import { Action, PageLink, Reload, type SeatProps, useHasLasted } from './parts.tsx';
import { isInForeignFrame, isLocal, linkTo } from './place.ts';

/** A connection that is only slow gets this long before the page offers help. */
const PATIENCE_MS = 3_000;
const NO_RELAY = 'No relay answers. This page keeps trying.';

/** It is no `img`, since a Content-Security-Policy may forbid `data:`. */
function QrCode({ text }: { readonly text: string }): ComponentChild {
  const { size, path } = useMemo(() => {
    const { size, data } = encode(text, { border: 4 });
    return {
      size,
      path: data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join(''),
    };
  }, [text]);
  return (
    <svg className="qr" viewBox={`0 0 ${size} ${size}`} role="img" aria-label="QR code of the link">
      <path d={path} />
    </svg>
  );
}

interface AddressProps {
  readonly id: string;
  readonly fragment: string;
  readonly label: string;
}

/** A link to this page, to scan or to copy. */
export function Address({ id, fragment, label }: AddressProps): ComponentChild {
  const link = linkTo(fragment);
  return (
    <>
      <label htmlFor={id}>{isLocal() ? 'This link works only on this computer' : label}</label>
      {!isLocal() && <QrCode text={link} />}
      <Copyable id={id} link={link} />
    </>
  );
}

export function Link({ seat }: SeatProps): ComponentChild {
  const { invitation } = seat;
  return (
    <section>
      <Address id="link" fragment={invitation} label="Share this only with the players" />
      {isInForeignFrame() && (
        <small>
          Keep this tab open. The link opens the game outside this site, where your own seat may be unknown.
        </small>
      )}
      {isLocal() && (
        <Action look="quiet" run={() => open(linkTo(invitation, `${Date.now()}`), '_blank', 'noopener')}>
          Open a tab for another player
        </Action>
      )}
    </section>
  );
}

/** One of several relays is enough, so only the loss of all is a warning. */
export function Relays({ seat }: SeatProps): ComponentChild {
  const { waitingFor, transports = [{ connected: waitingFor !== 'relay' }] } = seat.status();
  const down = transports.filter(({ connected }) => !connected).length;
  const isCutOff = useHasLasted(down > 0 && down === transports.length, PATIENCE_MS);
  if (!useHasLasted(down > 0, PATIENCE_MS)) return null;
  if (down === transports.length) return isCutOff && <p role="alert">{NO_RELAY}</p>;
  return (
    <small id="relays">
      {`${down} of ${transports.length} relays ${down === 1 ? 'is' : 'are'} down. One is enough to play.`}
    </small>
  );
}

/**
 * Shown while no relay can be reached. iOS is reported to load a page after a warning about its certificate, and still to refuse
 * `wss:`. Only the server of `npm run phones` has a certificate to offer.
 */
export function NoRelay(): ComponentChild {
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
  if (help === 'address') return <p role="alert">{NO_RELAY}</p>;
  return (
    <section id="trust">
      <h2>This browser refuses to connect</h2>
      <p>It does not trust the certificate of the computer that serves the game. On an iPhone or iPad:</p>
      <ol>
        <li>
          In Safari, <PageLink href="certificate.crt">download the certificate</PageLink>, and tap Allow.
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
      <Reload>Reload</Reload>
    </section>
  );
}
