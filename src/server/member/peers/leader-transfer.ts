/** Starts leadership transfers, and tracks them until they succeed or time out. */
import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import { ServerError } from '../../cluster/server-error.ts';

/** Called once: with undefined when the target has become leader, or with an error. */
export type TransferDone = (error: ServerError | undefined) => void;

interface Transfer {
  readonly to: MemberId;
  readonly deadlineMs: number;
  readonly done: TransferDone;
}

export interface LeaderTransferPorts {
  readonly raft: { readonly leader: MemberId; transferLeadership(to: MemberId): void };
  readonly clock: Clock;
}

export class LeaderTransfers {
  readonly #ports: LeaderTransferPorts;
  readonly #timeoutMs: number;
  readonly #waiting = new Set<Transfer>();

  constructor(options: { readonly requestTimeoutMs: number }, ports: LeaderTransferPorts) {
    this.#timeoutMs = options.requestTimeoutMs;
    this.#ports = ports;
  }

  /** Transfers leadership to the voter `to`. This member must be the leader. */
  begin(to: MemberId, done: TransferDone): void {
    const { raft, clock } = this.#ports;
    if (raft.leader === to) {
      done(undefined);
      return;
    }
    this.#waiting.add({ to, deadlineMs: clock.monotonicMs() + this.#timeoutMs, done });
    raft.transferLeadership(to);
  }

  /** Must be called when the leader changes. Completes the transfers to `leader`. */
  leaderIs(leader: MemberId): void {
    this.#complete(
      ({ to }) => to === leader,
      () => undefined,
    );
  }

  /** Fails the transfers that have timed out. */
  expire(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const text = 'request timed out, leader transfer took too long';
    this.#complete(
      ({ deadlineMs }) => deadlineMs <= nowMs,
      () => new ServerError('SERVER_TRANSFER_TIMEOUT', text),
    );
  }

  /** Fails all transfers, at shutdown. */
  stop(): void {
    this.#complete(
      () => true,
      () => new ServerError('SERVER_STOPPED', 'server stopped'),
    );
  }

  #complete(matches: (transfer: Transfer) => boolean, error: () => ServerError | undefined): void {
    for (const transfer of this.#waiting) {
      if (!matches(transfer)) continue;
      this.#waiting.delete(transfer);
      transfer.done(error());
    }
  }
}
