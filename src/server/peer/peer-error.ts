import { CodedError } from '../../base/coded-error.ts';

export type PeerErrorCode =
  /** A peer sent bytes that cannot be decoded. */
  | 'PEER_MALFORMED'
  /** The declared length of a message, or of a part of it, exceeds the limit. */
  | 'PEER_TOO_LARGE'
  /** A peer is unreachable, has disconnected, or did not respond in time. */
  | 'PEER_UNREACHABLE'
  /** A peer responded with an error status. */
  | 'PEER_REFUSED'
  /** A peer reports that the local member was removed from the cluster. */
  | 'PEER_REMOVED'
  /** The transport was stopped while an operation was in flight. */
  | 'PEER_STOPPED';

/** Thrown or logged when a peer, or the connection to it, fails. */
export class PeerError extends CodedError<PeerErrorCode> {
  override readonly name = 'PeerError';

  constructor(code: PeerErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}
