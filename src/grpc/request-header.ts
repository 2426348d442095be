/** Parses and validates the headers of a gRPC request. */

import { badBase64At } from '../base/base64.ts';
import type { RequestHead } from '../http2/index.ts';
import { quotedText } from './go-text.ts';
import type { RpcFailure } from './status.ts';
import { parseTimeout } from './timeout.ts';

/** The gRPC status and the HTTP status for a request with invalid headers. */
export interface CallRejection extends RpcFailure {
  readonly httpStatus: string;
}

const CONTENT_TYPE = 'application/grpc';

/** A call with a shorter timeout fails immediately with DeadlineExceeded. */
const TIMEOUT_MS_MIN = 0.01;

/** The request headers as grpc-go reads them: the last value of a repeated field wins. */
export class RequestHeader {
  /** The content type of the response: that of the request, if it is a gRPC content type. */
  readonly contentType: string;
  /** `grpc-encoding`; undefined for identity. */
  readonly encoding: string | undefined;
  readonly timeoutMs: number | undefined;
  /** Set if the request is invalid. Of several errors, it is the one that grpc-go reports. */
  readonly rejection: CallRejection | undefined;

  constructor(request: RequestHead) {
    const found = new ParsedFields();
    for (const { name, value } of request.fields) found.add(name, value);
    const { encoding } = found;
    this.contentType = responseContentType(found.contentType);
    this.encoding = encoding === '' || encoding === 'identity' ? undefined : encoding;
    this.timeoutMs = found.timeoutMs;
    this.rejection = rejectionOf(request, found);
  }
}

/** Accumulates the header fields that gRPC interprets. */
class ParsedFields {
  contentType = '';
  badContentType = '';
  encoding: string | undefined = undefined;
  timeoutMs: number | undefined = undefined;
  malformed = '';
  hosts = 0;

  add(name: string, value: string): void {
    switch (name) {
      case 'content-type':
        if (isGrpc(value)) this.contentType = value;
        else this.badContentType = value;
        break;
      case 'grpc-encoding':
        this.encoding = value;
        break;
      case 'grpc-timeout':
        this.#addTimeout(parseTimeout(value));
        break;
      case 'host':
        this.hosts++;
        break;
      default:
        if (name.endsWith('-bin')) this.#addBinary(name, value);
    }
  }

  #addTimeout(timeout: number | string): void {
    if (typeof timeout === 'number') this.timeoutMs = timeout;
    else this.malformed = `malformed grpc-timeout: ${timeout}`;
  }

  /**
   * Rejects a `-bin` header that is not base64, as grpc-go does. Nothing is decoded, since no
   * handler reads binary metadata.
   */
  #addBinary(name: string, value: string): void {
    const at = badBase64At(value);
    if (at < 0) return;
    const what = `malformed binary metadata ${quotedText(value)} in header ${quotedText(name)}`;
    this.malformed = `${what}: illegal base64 data at input byte ${at}`;
  }
}

function rejectionOf(request: RequestHead, found: ParsedFields): CallRejection | undefined {
  const { hosts, contentType, badContentType, malformed, timeoutMs } = found;
  if (hosts > 1) return badRequest(hostsText(request, hosts));
  if (contentType === '') return unsupported(badContentType);
  if (malformed !== '') return badRequest(malformed);
  if (request.method !== 'POST') return notPost(request.method);
  return timeoutMs !== undefined && timeoutMs < TIMEOUT_MS_MIN ? DEADLINE_EXCEEDED : undefined;
}

/** `application/grpc`, alone or with a subtype after `+` or `;`. */
function isGrpc(contentType: string): boolean {
  if (contentType === CONTENT_TYPE) return true;
  if (!contentType.startsWith(CONTENT_TYPE)) return false;
  const separator = contentType[CONTENT_TYPE.length];
  return separator === '+' || separator === ';';
}

function responseContentType(contentType: string): string {
  if (contentType.length <= CONTENT_TYPE.length + 1) return CONTENT_TYPE;
  return `${CONTENT_TYPE}+${contentType.slice(CONTENT_TYPE.length + 1)}`;
}

function hostsText(request: RequestHead, hosts: number): string {
  const authorities = request.authority === '' ? 0 : 1;
  const counts = `num values of :authority: ${authorities}, num values of host: ${hosts}`;
  return `${counts}, both must only have 1 value as per HTTP/2 spec`;
}

function badRequest(message: string): CallRejection {
  return { httpStatus: '400', code: 'Internal', message };
}

function unsupported(contentType: string): CallRejection {
  const message = `invalid gRPC request content-type ${quotedText(contentType)}`;
  return { httpStatus: '415', code: 'InvalidArgument', message };
}

function notPost(method: string): CallRejection {
  const message = `Received a HEADERS frame with :method ${quotedText(method)} which should be POST`;
  return { httpStatus: '405', code: 'Internal', message };
}

const DEADLINE_EXCEEDED: CallRejection = {
  httpStatus: '200',
  code: 'DeadlineExceeded',
  message: 'context deadline exceeded',
};
