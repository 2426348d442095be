/** Turns the headers of an HTTP request into the metadata of its gRPC call. */
import type { IncomingHttpHeaders } from 'node:http';
import type { RpcFailure } from '../../../grpc/index.ts';
import type { RequestField } from '../../../http2/index.ts';

const METADATA_PREFIX = 'grpc-metadata-';

/** Metadata that clients cannot set: names reserved by gRPC, and binary values (`-bin`). */
const RESERVED = /^(?:grpc-.*|content-type|user-agent|te|host|.*-bin)$/;
const PRINTABLE_ASCII = /^[ -~]*$/;
const TIMEOUT = /^\d{1,8}[HMSmun]$/;

/**
 * Builds gRPC metadata from `Authorization`, `Grpc-Timeout`, and each `Grpc-Metadata-X` (as `x`).
 * Drops values that are not printable ASCII. `headers` alternates names and values, like Node's
 * `rawHeaders`. Returns a failure for a malformed timeout.
 */
export function callFields(headers: readonly string[]): RequestField[] | RpcFailure {
  const fields: RequestField[] = [];
  for (let at = 0; at + 1 < headers.length; at += 2) {
    const header = (headers[at] as string).toLowerCase();
    const value = headers[at + 1] as string;
    if (header === 'grpc-timeout') {
      if (!TIMEOUT.test(value)) {
        return { code: 'InvalidArgument', message: `invalid grpc-timeout: ${value}` };
      }
      fields.push({ name: header, value });
      continue;
    }
    const name = metadataName(header);
    if (name !== undefined && PRINTABLE_ASCII.test(value)) fields.push({ name, value });
  }
  return fields;
}

/**
 * Builds the gRPC metadata of a WebSocket call, which is only the auth token. Browsers cannot set
 * WebSocket headers, so the token is in the `token` cookie or is the subprotocol after `Bearer`.
 */
export function tokenFields({ cookie, ...headers }: IncomingHttpHeaders): RequestField[] {
  const protocols = headers['sec-websocket-protocol'] ?? '';
  const token =
    /(?:^|;\s*)token=([^;]*)/.exec(cookie ?? '') ?? /^Bearer,\s*(.+?)\s*$/.exec(protocols);
  return token === null ? [] : [{ name: 'authorization', value: token[1] as string }];
}

function metadataName(header: string): string | undefined {
  if (header === 'authorization') return header;
  if (!header.startsWith(METADATA_PREFIX)) return undefined;
  const name = header.slice(METADATA_PREFIX.length);
  return name === '' || RESERVED.test(name) ? undefined : name;
}
