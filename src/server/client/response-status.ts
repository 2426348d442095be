/** Derives the gRPC status of a response from its headers, its trailers or a stream reset. */
import { constants, type IncomingHttpHeaders, type IncomingHttpStatusHeader } from 'node:http2';
import { messageOf } from '../../base/error-text.ts';
import {
  decodeStatusMessage,
  type RpcFailure,
  StatusCode,
  type StatusCodeName,
} from '../../grpc/index.ts';

type FailureCode = RpcFailure['code'];

const NAMES: ReadonlyMap<string, StatusCodeName> = new Map(
  Object.entries(StatusCode).map(([name, code]) => [String(code), name as StatusCodeName]),
);

/** Maps the HTTP status of a non-gRPC response to a gRPC code. Others map to Unknown. */
const HTTP_CODES: ReadonlyMap<number, FailureCode> = new Map([
  [400, 'Internal'],
  [401, 'Unauthenticated'],
  [403, 'PermissionDenied'],
  [404, 'Unimplemented'],
  [429, 'Unavailable'],
  [502, 'Unavailable'],
  [503, 'Unavailable'],
  [504, 'Unavailable'],
]);

/** Maps RST_STREAM error codes to gRPC codes. Others map to Internal. */
const RESET_CODES: ReadonlyMap<number, FailureCode> = new Map([
  [constants.NGHTTP2_REFUSED_STREAM, 'Unavailable'],
  [constants.NGHTTP2_CANCEL, 'Canceled'],
  [constants.NGHTTP2_ENHANCE_YOUR_CALM, 'ResourceExhausted'],
  [constants.NGHTTP2_INADEQUATE_SECURITY, 'PermissionDenied'],
]);

export class ResponseStatus {
  isHttpError = false;
  /** The status that the server sent, if any. */
  #received: RpcFailure | 'OK' | undefined = undefined;
  /** Why the stream closed, in case the server sent no status. */
  #errorText = 'EOF';

  takeHeader(header: IncomingHttpHeaders & IncomingHttpStatusHeader): void {
    const httpStatus = header[':status'] ?? 0;
    if (header['grpc-status'] !== undefined) {
      this.takeTrailer(header);
    } else if (httpStatus !== 200) {
      this.isHttpError = true;
      const message = `unexpected HTTP status code received from server: ${httpStatus}`;
      this.#received = { code: HTTP_CODES.get(httpStatus) ?? 'Unknown', message };
    }
  }

  takeTrailer(trailer: IncomingHttpHeaders): void {
    const status = trailer['grpc-status'];
    if (status === undefined) return;
    const code = NAMES.get(String(status)) ?? 'Unknown';
    const message = decodeStatusMessage(String(trailer['grpc-message'] ?? ''));
    this.#received = code === 'OK' ? code : { code, message };
  }

  /** Records a stream error, to be reported if the server sends no status. */
  takeError(error: unknown): void {
    this.#errorText = messageOf(error);
  }

  /**
   * Returns undefined if the status is OK. If the server sent no status, the failure is derived
   * from the RST_STREAM code and from whether the connection was lost.
   */
  failure(resetCode: number, isLost: boolean): RpcFailure | undefined {
    if (this.#received !== undefined) return this.#received === 'OK' ? undefined : this.#received;
    if (isLost || resetCode === 0) {
      return { code: 'Unavailable', message: `error reading from server: ${this.#errorText}` };
    }
    const message = `stream terminated by RST_STREAM with error code: ${resetCode}`;
    return { code: RESET_CODES.get(resetCode) ?? 'Internal', message };
  }
}
