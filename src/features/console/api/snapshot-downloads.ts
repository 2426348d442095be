/**
 * Serves snapshots as downloads. A browser cannot send its token with a download, so it requests a
 * ticket first. Maintenance.Snapshot is then called with the credentials of that request.
 */
import { randomUUID } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import type { Clock } from '../../../base/ports/clock.ts';
import { type Call, type CallTarget, InProcessCall, type RpcFailure } from '../../../grpc/index.ts';
import { tokenOf } from '../../../member/api/callers.ts';
import { failureOf } from '../../../member/api/rpc-errors.ts';
import type { Config } from '../../../member/config/config.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import type { DownloadState, Task } from '../../../pb/generated/console.ts';
import { MaintenanceService, SnapshotResponse } from '../../../pb/index.ts';
import { sendText } from '../../../server/http/responses.ts';

/** Number of valid tickets. A further ticket replaces the oldest. */
const TICKETS_MAX = 64;
const TICKET_MS = 30_000;
const DIGEST_BYTES = 32;
const READ_ONLY: RpcFailure = {
  code: 'PermissionDenied',
  message: 'snapshot denied: this console is read-only, and auth is disabled',
};

/**
 * A snapshot holds the password hashes, and the history of all keys. With auth disabled, `read-only`
 * admits everybody, so it must not offer one.
 */
export function snapshotDenial(
  { console }: Pick<Config, 'console'>,
  { auth, v2Protection }: Pick<MemberView, 'auth' | 'v2Protection'>,
): RpcFailure | undefined {
  if (console.access === 'read-only' && !auth.isEnabled) return READ_ONLY;
  return v2Protection.forbidsSnapshots ? failureOf('API_V2_SNAPSHOT') : undefined;
}

interface Ticket extends Pick<CallTarget, 'fields' | 'from'> {
  readonly fileName: string;
  readonly endMs: number;
}

export class SnapshotDownloads {
  readonly #clock: Clock;
  readonly #tasks: Set<Task>;
  readonly #tickets = new Map<string, Ticket>();
  /** The downloads that have started, by their tickets. */
  readonly #states = new Map<string, DownloadState>();

  constructor(clock: Clock, tasks: Set<Task>) {
    this.#clock = clock;
    this.#tasks = tasks;
  }

  ticketFor(call: Call, fileName: string): string {
    const [oldest = ''] = this.#tickets.keys();
    if (this.#tickets.size === TICKETS_MAX) this.#tickets.delete(oldest);
    const [ticket, token] = [randomUUID(), tokenOf(call)];
    this.#tickets.set(ticket, {
      fields: token === undefined ? [] : [{ name: 'token', value: token }],
      from: { peer: call.peer, clientCommonName: call.clientCommonName, via: 'console' },
      fileName,
      endMs: this.#clock.monotonicMs() + TICKET_MS,
    });
    return ticket;
  }

  stateOf(ticket: string): DownloadState {
    const isValid = (this.#tickets.get(ticket)?.endMs ?? -Infinity) >= this.#clock.monotonicMs();
    const error = isValid ? '' : 'it did not start, or the member has restarted';
    return this.#states.get(ticket) ?? { isSent: false, error };
  }

  send(ticket: string, grpc: CallTarget['grpc'], response: ServerResponse): void {
    const held = this.#tickets.get(ticket);
    this.#tickets.delete(ticket);
    if (held === undefined || held.endMs < this.#clock.monotonicMs()) {
      return sendText(
        response,
        403,
        'Invalid download ticket: a ticket is valid once, for 30 seconds.\n',
      );
    }
    const state = { isSent: false, error: '' };
    const [oldest = ''] = this.#states.keys();
    if (this.#states.size === TICKETS_MAX) this.#states.delete(oldest);
    this.#states.set(ticket, state);
    const task = { kind: 'snapshot', done: 0, total: 0 };
    const call = new InProcessCall(
      { ...held, grpc, path: MaintenanceService.methods.Snapshot.path },
      {
        onMessage: (message) =>
          this.#write(SnapshotResponse.decode(message), task, response, held.fileName),
        onEnd: (failure) => {
          state.error ||= failure?.message ?? '';
          if (failure === undefined) response.end();
          else if (response.headersSent) response.destroy();
          else sendText(response, 503, `${failure.message}\n`);
        },
        onReset: () => response.destroy(),
        onDrain: () => undefined,
      },
    );
    this.#tasks.add(task);
    response.on('drain', () => call.drained());
    response.once('close', () => {
      state.isSent = state.error === '' && response.writableFinished;
      if (!state.isSent) state.error ||= 'the connection was closed';
      this.#tasks.delete(task);
      call.cancel();
    });
    call.send(new Uint8Array(0));
    call.closeSend();
  }

  #write(
    { blob, remainingBytes }: SnapshotResponse,
    task: Task,
    response: ServerResponse,
    fileName: string,
  ): boolean {
    if (!response.headersSent) {
      task.total = blob.length + remainingBytes + DIGEST_BYTES;
      response.writeHead(200, {
        'Content-Type': 'application/octet-stream',
        'Content-Disposition': `attachment; filename="${fileName}"`,
        'Content-Length': task.total,
      });
    }
    task.done += blob.length;
    return response.write(Uint8Array.from(blob));
  }
}
