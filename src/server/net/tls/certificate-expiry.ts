/** Tracks when the certificates and CAs in use expire, and warns in the server log beforehand. */
import type { X509Certificate } from 'node:crypto';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { certificatesOf } from './credentials.ts';
import { ReloadedFiles } from './reloaded-files.ts';
import { TlsError } from './tls-error.ts';

const DAY_MS = 24 * 3600 * 1000;
const WARNING_MS_MAX = 30 * DAY_MS;
/** How often {@link CertificateExpiry.warn} is to be called. */
export const EXPIRY_CHECK_MS = 10_000;
/** A bundle of public CAs can hold dozens that have expired. */
const EXPIRING_MAX = 10;

/** A PEM file. `use` is the flag that names it, without `-file`; `cert` for `--auto-tls` too. */
export interface CertificateSource {
  readonly use: 'cert' | 'trusted-ca' | 'peer-cert' | 'peer-client-cert' | 'peer-trusted-ca';
  readonly file: string;
}

export interface Expiry extends CertificateSource {
  readonly subject: string;
  readonly notAfterMs: number;
  readonly warnFromMs: number;
}

/** 30 days before the expiry, or a third of the lifetime if that is less. */
export function warningTimeMs({ validFrom, validTo }: X509Certificate): number {
  const notAfterMs = Date.parse(validTo);
  return notAfterMs - Math.min(WARNING_MS_MAX, Math.max(0, notAfterMs - Date.parse(validFrom)) / 3);
}

export class CertificateExpiry {
  readonly #files: readonly ReloadedFiles<Expiry[]>[];
  readonly #clock: Pick<Clock, 'wallMs'>;
  /** When each current warning was last logged. */
  #warnedMs = new Map<string, number>();

  static async load(
    sources: readonly CertificateSource[],
    clock: Pick<Clock, 'wallMs'>,
  ): Promise<CertificateExpiry> {
    const expiry = new CertificateExpiry(sources, clock);
    for (const file of expiry.#files) await file.load();
    return expiry;
  }

  private constructor(sources: readonly CertificateSource[], clock: Pick<Clock, 'wallMs'>) {
    this.#clock = clock;
    this.#files = sources.map(
      (source) =>
        new ReloadedFiles([source.file], (pems) =>
          expiriesOf(source, pems.flatMap(certificatesOf)),
        ),
    );
  }

  /** Reloads the files that have changed. Never rejects. */
  async refresh(): Promise<void> {
    await Promise.all(this.#files.map((file) => file.refresh()));
  }

  /** As of the last {@link refresh}. Omits an unusable file, which each handshake reports. */
  all(): Expiry[] {
    return this.#files.flatMap((file) => {
      try {
        return file.current();
      } catch (error) {
        if (error instanceof TlsError) return [];
        throw error;
      }
    });
  }

  /** The certificates that have expired or soon will. The member's own come before the CAs. */
  expiring(): Expiry[] {
    return this.all()
      .filter(({ warnFromMs }) => warnFromMs < this.#clock.wallMs())
      .sort((a, b) => Number(isCaBundle(a)) - Number(isCaBundle(b)) || b.notAfterMs - a.notAfterMs)
      .slice(0, EXPIRING_MAX);
  }

  /** Logs each expiring certificate once a day, and as soon as it has expired. */
  warn(logger: Logger): void {
    const nowMs = this.#clock.wallMs();
    const previous = this.#warnedMs;
    this.#warnedMs = new Map();
    for (const { use, file, subject, notAfterMs } of this.expiring()) {
      const message =
        nowMs > notAfterMs ? 'a certificate has expired' : 'a certificate expires soon';
      const key = [message, use, subject, notAfterMs].join();
      const warnedMs = previous.get(key) ?? -Infinity;
      const isDue = nowMs >= warnedMs + DAY_MS;
      this.#warnedMs.set(key, isDue ? nowMs : warnedMs);
      if (!isDue) continue;
      logger.warn(message, {
        use,
        file,
        subject,
        'not-after': new Date(notAfterMs).toISOString(),
        hint: 'overwrite the file with a renewed one; new connections fail after the expiry, and need no restart after the renewal',
      });
    }
  }
}

function isCaBundle({ use }: CertificateSource): boolean {
  return use.endsWith('trusted-ca');
}

/**
 * One expiry per subject, which labels the metric. A CA bundle needs any one certificate of a
 * subject, as during a renewal, so the last to expire counts. A chain needs all, so the first does.
 */
function expiriesOf(source: CertificateSource, certificates: readonly X509Certificate[]): Expiry[] {
  const bySubject = new Map<string, Expiry>();
  for (const certificate of certificates) {
    // Node has no subject for a certificate that is identified only by its alternative names.
    const subject = (certificate.subject as string | undefined)?.replaceAll('\n', ',') ?? '';
    const notAfterMs = Date.parse(certificate.validTo);
    const otherMs = bySubject.get(subject)?.notAfterMs;
    if (otherMs === undefined || (isCaBundle(source) ? notAfterMs > otherMs : notAfterMs < otherMs))
      bySubject.set(subject, {
        ...source,
        subject,
        notAfterMs,
        warnFromMs: warningTimeMs(certificate),
      });
  }
  return [...bySubject.values()];
}
