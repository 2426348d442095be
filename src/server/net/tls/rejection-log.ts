/** Logs rejected connections like etcd, but rate-limited. */
import type { X509Certificate } from 'node:crypto';
import { BoundedLog, type BoundedLogPorts } from '../../../base/bounded-log.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { type SubjectNames, subjectNames } from './subject-names.ts';

export interface Rejection {
  /** The client's address; empty if the socket has already closed. */
  readonly remoteAddress: string;
  readonly error: string;
  /** Whether the client aborted, which is logged at debug level instead of as a warning. */
  readonly isAborted?: boolean;
  /** The SNI host name, if the handshake got that far. */
  readonly serverName?: string;
  readonly certificate?: X509Certificate | undefined;
}

export class RejectionLog {
  readonly #message: string;
  readonly #log: BoundedLog;

  constructor(endpoint: 'client' | 'peer', ports: BoundedLogPorts & { readonly logger: Logger }) {
    this.#message = `rejected connection on ${endpoint} endpoint`;
    this.#log = new BoundedLog(ports.logger, ports);
  }

  add(rejection: Rejection): void {
    const level = rejection.isAborted === true ? 'debug' : 'warn';
    this.#log.repeat(level, this.#message, { fields: () => fieldsOf(rejection) });
  }
}

function fieldsOf({ remoteAddress, serverName, certificate, error }: Rejection): LogFields {
  const names = namesIn(certificate);
  return {
    'remote-addr': remoteAddress,
    'server-name': serverName ?? '',
    ...(names === undefined
      ? {}
      : { 'ip-addresses': names.ipAddresses, 'dns-names': names.dnsNames }),
    error,
  };
}

function namesIn(certificate: X509Certificate | undefined): SubjectNames | undefined {
  try {
    return certificate && subjectNames(certificate);
  } catch {
    // The certificate may have been rejected for being malformed.
    return undefined;
  }
}
