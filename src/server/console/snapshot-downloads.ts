/**
 * Snapshots as downloads. A browser cannot send its token with one, so it gets a ticket first; the call of
 * Maintenance.Snapshot is then made in the name of who asked for the ticket.
 */
import { randomUUID } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import type { Clock } from '../../base/ports/clock.ts';
import { type Call, type CallTarget, InProcessCall } from '../../grpc/index.ts';
import type { Task } from '../../pb/generated/console.ts';
import { MaintenanceService, SnapshotResponse } from '../../pb/index.ts';
import { tokenOf } from '../api/callers.ts';
import { sendText } from '../http/answers.ts';

/** Tickets that are good at a time; a further one takes the place of the oldest. */
const TICKETS_MAX = 64;
const TICKET_MS = 30_000;
const DIGEST_BYTES = 32;

export class SnapshotDownloads {
  readonly #clock: Clock;
  readonly #tasks: Set<Task>;
  readonly #tickets = new Map<string, Pick<CallTarget, 'fields' | 'from'> & { endMs: number }>();

  constructor(clock: Clock, tasks: Set<Task>) {
    this.#clock = clock;
    this.#tasks = tasks;
  }

  ticketFor(call: Call): string {
    const [oldest = ''] = this.#tickets.keys();
    if (this.#tickets.size === TICKETS_MAX) this.#tickets.delete(oldest);
    const [ticket, token] = [randomUUID(), tokenOf(call)];
    this.#tickets.set(ticket, {
      fields: token === undefined ? [] : [{ name: 'token', value: token }],
      from: { peer: call.peer, clientCommonName: call.clientCommonName, via: 'console' },
      endMs: this.#clock.monotonicMs() + TICKET_MS,
    });
    return ticket;
  }

  send(ticket: string, grpc: CallTarget['grpc'], response: ServerResponse): void {
    const held = this.#tickets.get(ticket);
    this.#tickets.delete(ticket);
    if (held === undefined || held.endMs < this.#clock.monotonicMs()) {
      return sendText(response, 403, 'This address was good for one download within 30 seconds.\n');
    }
    const task = { kind: 'snapshot', done: 0, total: 0 };
    const call = new InProcessCall(
      { ...held, grpc, path: MaintenanceService.methods.Snapshot.path },
      {
        onMessage: (message) => this.#write(SnapshotResponse.decode(message), task, response),
        onEnd: (failure) => {
          if (failure === undefined) response.end();
          else if (response.headersSent) response.destroy();
          else sendText(response, 503, `${failure.message}\n`);
        },
        onCut: () => response.destroy(),
        onRoom: () => undefined,
      },
    );
    this.#tasks.add(task);
    response.on('drain', () => call.drained());
    response.once('close', () => {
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
  ): boolean {
    if (!response.headersSent) {
      task.total = blob.length + remainingBytes + DIGEST_BYTES;
      response.writeHead(200, {
        'Content-Type': 'application/octet-stream',
        'Content-Disposition': 'attachment; filename="snapshot.db"',
        'Content-Length': task.total,
      });
    }
    task.done += blob.length;
    return response.write(Uint8Array.from(blob));
  }
}
