/** Counts calls by their `client-api-version` metadata. */
import { utf8Text } from '../../base/utf8.ts';

export type CallKind = 'unary' | 'stream';

/** Limit for distinct version labels per kind of call. Further versions are counted as `other`. */
export const CLIENT_VERSIONS_MAX = 256;

const UNKNOWN = 'unknown';
const OTHER = 'other';

export class ClientRequests {
  /** The numbers of calls by kind and version, for `etcd_server_client_requests_total`. */
  readonly counts: Readonly<Record<CallKind, Map<string, number>>> = {
    unary: new Map(),
    stream: new Map(),
  };

  /**
   * `header` is the raw `client-api-version` value, one character per byte. Calls whose version is
   * not valid UTF-8 are not counted.
   */
  count(kind: CallKind, header: string | undefined, calls = 1): void {
    const version = versionOf(header);
    if (version !== undefined) this.add(kind, version, calls);
  }

  add(kind: CallKind, version: string, calls: number): void {
    const counts = this.counts[kind];
    const isNew = !counts.has(version);
    const label = isNew && counts.size >= CLIENT_VERSIONS_MAX ? OTHER : version;
    counts.set(label, (counts.get(label) ?? 0) + calls);
  }
}

/** Matches the versions that clients send in practice; their bytes need no decoding. */
const PRINTABLE_ASCII = /^[ -~]*$/;

/** Decodes a `client-api-version` value; undefined if it is not valid UTF-8. */
export function versionOf(header: string | undefined): string | undefined {
  if (header === undefined) return UNKNOWN;
  if (PRINTABLE_ASCII.test(header)) return header;
  return utf8Text(Uint8Array.from(header, (character) => character.charCodeAt(0)));
}
