// How friends reach the table: the link with its QR code, and help if their browser cannot connect to the relays.

import type { ComponentChild } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { encode } from 'uqr';
import { Copyable } from './copy.tsx';
import { useTexts } from './frame.tsx';
import { Action, PageLink, Reload, type SeatProps, useHasLasted } from './parts.tsx';
import { isInForeignFrame, isLocal, linkTo } from './place.ts';

/** A connection that is only slow gets this long before the page offers help. */
const PATIENCE_MS = 3_000;

/** It is no `img`, since a Content-Security-Policy may forbid `data:`. */
function QrCode({ text }: { readonly text: string }): ComponentChild {
  const t = useTexts();
  const { size, path } = useMemo(() => {
    const { size, data } = encode(text, { border: 4 });
    return {
      size,
      path: data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join(''),
    };
  }, [text]);
  return (
    <svg className="qr" viewBox={`0 0 ${size} ${size}`} role="img" aria-label={t.qrCode}>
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
  const t = useTexts();
  const link = linkTo(fragment);
  return (
    <>
      <label htmlFor={id}>{isLocal() ? t.localLink : label}</label>
      {!isLocal() && <QrCode text={link} />}
      <Copyable id={id} link={link} />
    </>
  );
}

export function Link({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  const { invitation } = seat;
  return (
    <section>
      <Address id="link" fragment={invitation} label={t.shareLink} />
      {isInForeignFrame() && <small>{t.keepTab}</small>}
      {isLocal() && (
        <Action look="quiet" run={() => open(linkTo(invitation, `${Date.now()}`), '_blank', 'noopener')}>
          {t.anotherTab}
        </Action>
      )}
    </section>
  );
}

/** One of several relays is enough, so only the loss of all is a warning. */
export function Relays({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  const { waitingFor, transports = [{ connected: waitingFor !== 'relay' }] } = seat.status();
  const down = transports.filter(({ connected }) => !connected).length;
  const isCutOff = useHasLasted(down > 0 && down === transports.length, PATIENCE_MS);
  if (!useHasLasted(down > 0, PATIENCE_MS)) return null;
  if (down === transports.length) return isCutOff && <p role="alert">{t.noRelay}</p>;
  return <small id="relays">{t.relaysDown(down, transports.length)}</small>;
}

/**
 * Shown while no relay can be reached. iOS is reported to load a page after a warning about its certificate, and still to refuse
 * `wss:`. Only the server of `npm run phones` has a certificate to offer.
 */
export function NoRelay(): ComponentChild {
  const t = useTexts();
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
  if (help === 'address') return <p role="alert">{t.noRelay}</p>;
  return (
    <section id="trust">
      <h2>{t.refusesToConnect}</h2>
      <p>{t.untrusted}</p>
      <ol>
        <li>
          {t.download.before}
          <PageLink href="certificate.crt">{t.download.link}</PageLink>
          {t.download.after}
        </li>
        <li>{t.installProfile}</li>
        <li>{t.trustProfile}</li>
        <li>{t.comeBack}</li>
      </ol>
      <small>{t.certificateRisk}</small>
      <Reload>{t.reload}</Reload>
    </section>
  );
}
