/** The HPACK header blocks of responses. Constant blocks are encoded once. */
import { encodeHeaderBlock } from '../http2/hpack/index.ts';
import { type RpcFailure, StatusCode } from './status.ts';
import { encodeStatusMessage } from './status-message.ts';

type Field = readonly [name: string, value: string];

const OK_FIELDS: readonly Field[] = [
  ['grpc-status', '0'],
  ['grpc-message', ''],
];

/** The trailers of a successful call. */
export const OK_TRAILERS: Uint8Array = encodeHeaderBlock(OK_FIELDS);

/** The header blocks shared by all responses with one content type and encoding. */
export class ResponseFormat {
  readonly isGzip: boolean;
  /** The response headers, sent before the first message. */
  readonly headers: Uint8Array;
  /** The Trailers-Only response of a successful call without messages. */
  readonly okTrailersOnly: Uint8Array;
  readonly #contentType: string;

  constructor(contentType: string, isGzip: boolean) {
    const fields: Field[] = [
      [':status', '200'],
      ['content-type', contentType],
    ];
    this.okTrailersOnly = encodeHeaderBlock([...fields, ...OK_FIELDS]);
    if (isGzip) fields.push(['grpc-encoding', 'gzip']);
    this.headers = encodeHeaderBlock(fields);
    this.isGzip = isGzip;
    this.#contentType = contentType;
  }

  /** Encodes the Trailers-Only response of a call that failed before its headers were sent. */
  failureTrailersOnly(failure: RpcFailure, httpStatus = '200'): Uint8Array {
    return encodeHeaderBlock([
      [':status', httpStatus],
      ['content-type', this.#contentType],
      ...statusFields(failure),
    ]);
  }
}

/** The trailers of a call that failed after its headers were sent. */
export function failureTrailers(failure: RpcFailure): Uint8Array {
  return encodeHeaderBlock(statusFields(failure));
}

function statusFields({ code, message }: RpcFailure): Field[] {
  return [
    ['grpc-status', String(StatusCode[code])],
    ['grpc-message', encodeStatusMessage(message)],
  ];
}

/** The formats that nearly all clients use. */
const COMMON = ['application/grpc', 'application/grpc+proto'].flatMap((contentType) =>
  [false, true].map((isGzip) => ({
    contentType,
    isGzip,
    format: new ResponseFormat(contentType, isGzip),
  })),
);

export function responseFormat(contentType: string, isGzip: boolean): ResponseFormat {
  for (const common of COMMON) {
    if (common.isGzip === isGzip && common.contentType === contentType) return common.format;
  }
  return new ResponseFormat(contentType, isGzip);
}
