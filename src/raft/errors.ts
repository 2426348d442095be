import { CodedError } from '../base/coded-error.ts';

/**
 * - `RAFT_BOOT_INVALID`: the recovered log, HardState and applied index are inconsistent.
 * - `RAFT_CONF_UNSUPPORTED`: a ConfState or a committed change is invalid or of an unknown type.
 * - `RAFT_DIVERGED`: a peer contradicts a committed entry, or a term has two leaders.
 * - `RAFT_LOG_LOST`: this member no longer has entries that it acknowledged to the leader.
 */
export type RaftErrorCode =
  'RAFT_BOOT_INVALID' | 'RAFT_CONF_UNSUPPORTED' | 'RAFT_DIVERGED' | 'RAFT_LOG_LOST';

/**
 * Thrown when the disk or a peer has a state that correct Raft cannot produce. The member must
 * stop, because continuing could lose or fork committed entries.
 */
export class RaftError extends CodedError<RaftErrorCode> {
  override readonly name = 'RaftError';

  constructor(code: RaftErrorCode, message: string) {
    super(code, message);
  }
}
