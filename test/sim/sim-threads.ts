/**
 * Connection threads of a simulated member. Each batch between one and the main thread is delayed by a draw, and
 * each call goes to a thread by a draw, too.
 */

import { assert } from '../../src/base/assert.ts';
import { latin1 } from '../../src/base/bytes.ts';
import type { Clock } from '../../src/base/ports/clock.ts';
import type { Random } from '../../src/base/ports/random.ts';
import type { Scheduler } from '../../src/base/ports/scheduler.ts';
import { type ServiceTable, SharedMessages } from '../../src/grpc/index.ts';
import { Callers } from '../../src/member/api/callers.ts';
import { ClientRequests } from '../../src/member/api/client-requests.ts';
import { type Limits } from '../../src/member/api/limits/limits.ts';
import {
  PUT_PATH,
  withMainThreadMethods,
} from '../../src/member/api/relayed/main-thread-methods.ts';
import { ThreadReads } from '../../src/member/api/relayed/thread-reads.ts';
import { threadTable } from '../../src/member/api/relayed/thread-table.ts';
import type { ServiceOptions } from '../../src/member/api/service-table.ts';
import type { Member } from '../../src/member/runtime/member.ts';
import { PutRequest } from '../../src/pb/index.ts';
import { type JoinedRelayPorts, joinedRelay, routed } from '../support/faults/joined-relay.ts';

export interface SimThreadPorts {
  readonly time: Clock & Scheduler;
  readonly random: Random;
  /** Both must be those of the services. */
  readonly limits: Limits;
  readonly options?: Pick<ServiceOptions, 'enableV2' | 'signedTokens'>;
}

/** So small that a few writes evict a row, and a few events leave no room for the next. */
const RING_BYTES = 4096;

export class SimThreads {
  readonly table: ServiceTable;
  readonly #threads: { reads: ThreadReads; table: ServiceTable }[];
  /** The values of the puts that a thread forwarded, although their calls were over. */
  readonly latePuts: Set<string> = new Set();
  readonly requests = new ClientRequests();

  constructor(count: number, member: Member, services: ServiceTable, ports: SimThreadPorts) {
    const { time, random } = ports;
    const options = { trustsCommonNames: true, authTokenTtlMs: 300_000, ...ports.options };
    const callers = new Callers(options, member);
    const all = withMainThreadMethods(services, options, {
      member,
      callers,
      rates: ports.limits.rates,
    });
    const relay: JoinedRelayPorts = {
      time,
      shared: new SharedMessages(RING_BYTES),
      delay: (arrive) => void time.after(random.below(random.below(20) === 0 ? 200 : 3), arrive),
      onHandlerError: (error) => {
        throw error;
      },
    };
    this.#threads = Array.from({ length: count }, () => {
      const own = {
        member: member.shared.open(RING_BYTES),
        main: joinedRelay(all, relay),
        clock: time,
        scheduler: time,
        requests: this.requests,
        ranges: member.meters.ranges,
      };
      this.#observePuts(own.main.table);
      const reads = new ThreadReads(options, own);
      return { reads, table: threadTable(reads, options, own) };
    });
    this.table = routed(services, () => this.#threads[random.below(count)]?.table);
  }

  #observePuts(table: ServiceTable): void {
    const method = table.get(PUT_PATH);
    assert(method?.kind === 'unary', 'Put is a unary method');
    const forward = method.handler;
    const handler: typeof forward = (call, bytes) => {
      if (call.cancelled || call.timeoutMs === 0)
        this.latePuts.add(latin1(PutRequest.decode(bytes).value));
      forward(call, bytes);
    };
    Object.assign(method, { handler });
  }

  /** Reads that the threads have answered themselves. */
  get served(): number {
    return this.#threads.reduce((sum, { reads }) => sum + reads.served, 0);
  }
}
