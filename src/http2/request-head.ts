/** Validates request headers and trailers: RFC 9113 sections 8.1.1, 8.2 and 8.3. */
import { type HeaderField, HeaderKind } from './hpack/index.ts';
import type { RequestField, RequestHead } from './stream-port.ts';

const UNKNOWN = -1;

/** Validated request headers. `contentLength` is -1 if that header is absent. */
export class CheckedRequest implements RequestHead {
  method = '';
  scheme = '';
  authority = '';
  path = '';
  readonly fields: readonly RequestField[];
  contentLength: number = UNKNOWN;
  /** The header list size (RFC 9113 section 6.5.2), including pseudo-headers. */
  readonly bytes: number;
  note: unknown = undefined;

  constructor(fields: readonly HeaderField[]) {
    this.fields = fields;
    let bytes = 0;
    for (const field of fields) bytes += field.bytes;
    this.bytes = bytes;
  }
}

/**
 * Validates request headers; returns undefined if they are malformed. Takes ownership of `fields`
 * and removes the pseudo-headers from it.
 */
export function checkRequest(fields: HeaderField[]): CheckedRequest | undefined {
  const request = new CheckedRequest(fields);
  let kept = 0;
  for (let at = 0; at < fields.length; at++) {
    const field = fields[at] as HeaderField;
    if (field.kind <= HeaderKind.contentLength) {
      if (field.kind === HeaderKind.contentLength && !setLength(request, field)) return undefined;
      fields[kept++] = field;
    } else if (kept > 0 || !setPseudoHeader(request, field)) {
      return undefined;
    }
  }
  fields.length = kept;
  return isComplete(request) ? request : undefined;
}

/** Whether the fields are valid as request trailers. */
export function areTrailers(fields: readonly HeaderField[]): boolean {
  return fields.every((field) => field.kind <= HeaderKind.contentLength);
}

/** Returns false if content-length is a duplicate. */
function setLength(request: CheckedRequest, field: HeaderField): boolean {
  const length = Number(field.value);
  const isFirst = request.contentLength === UNKNOWN;
  request.contentLength = length;
  return isFirst;
}

/** Returns false if the field is not a request pseudo-header, is malformed, or is a duplicate. */
function setPseudoHeader(request: CheckedRequest, field: HeaderField): boolean {
  switch (field.kind) {
    case HeaderKind.method:
      if (request.method !== '') return false;
      request.method = field.value;
      return true;
    case HeaderKind.scheme:
      if (request.scheme !== '') return false;
      request.scheme = field.value;
      return true;
    case HeaderKind.authority:
      if (request.authority !== '') return false;
      request.authority = field.value;
      return true;
    case HeaderKind.path:
      if (request.path !== '') return false;
      request.path = field.value;
      return true;
    default:
      return false;
  }
}

function isComplete(request: CheckedRequest): boolean {
  const { method, scheme, authority, path } = request;
  if (method === 'CONNECT') return scheme === '' && path === '' && authority !== '';
  return method !== '' && scheme !== '' && path !== '';
}
