import { CodedError } from '../base/coded-error.ts';

/** The injected gzip implementation (RFC 1952) for message compression. */
export interface GzipCodec {
  compress(bytes: Uint8Array): Uint8Array;
  /** Decompresses at most `bytesMax` bytes, and never allocates much more. Throws GzipError. */
  decompress(bytes: Uint8Array, bytesMax: number): Uint8Array;
}

/** Thrown when decompression fails. The message of GZIP_CORRUPT is sent to the client. */
export class GzipError extends CodedError<'GZIP_TOO_LARGE' | 'GZIP_CORRUPT'> {
  override readonly name = 'GzipError';

  constructor(code: 'GZIP_TOO_LARGE' | 'GZIP_CORRUPT', message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
