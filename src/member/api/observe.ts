/**
 * Election.Observe: a stream of the leaders of an election, and of each value that they proclaim.
 */
import { defined } from '../../base/assert.ts';
import { RpcError, type ServerStreamCall, type ServiceMethod } from '../../grpc/index.ts';
import {
  Event,
  EventType,
  KeyValue,
  LeaderRequest,
  LeaderResponse,
  type ResponseHeader,
} from '../../pb/index.ts';
import { decoded } from './decoded-request.ts';
import { LocalClient, type LocalServicePorts } from './local-client.ts';
import { WatchRevoked } from './local-watch.ts';
import { LockQueue } from './lock-queue.ts';
import { unexpectedFailure } from './rpc-errors.ts';

export function observeMethod({ table, member }: LocalServicePorts): ServiceMethod {
  const handler = (call: ServerStreamCall, bytes: Uint8Array): void => {
    const request = decoded(LeaderRequest, bytes, 'stream');
    if (request instanceof RpcError) {
      call.fail(request);
      return;
    }
    const observer = new Observer(call, new LocalClient(table, call), request.name);
    observer.run().catch((error: unknown) => {
      if (error instanceof WatchRevoked) call.fail(error);
      // As in etcd, any other failed read or watch closes the stream with status OK.
      else if (error instanceof RpcError) call.end();
      else call.fail(unexpectedFailure(error, member));
    });
  };
  return { kind: 'server-stream', handler };
}

class Observer {
  readonly #call: ServerStreamCall;
  readonly #client: LocalClient;
  readonly #queue: LockQueue;
  /** Pending while the stream applies backpressure. */
  #writable: Promise<void> = Promise.resolve();
  #resolveWritable: () => void = () => undefined;

  constructor(call: ServerStreamCall, client: LocalClient, name: Uint8Array) {
    this.#call = call;
    this.#client = client;
    this.#queue = new LockQueue(client, name);
    call.onDrain(() => this.#resolveWritable());
  }

  /** Follows each successive leader. Runs until a local call fails, and rejects with its error. */
  async run(): Promise<never> {
    for (;;) {
      const leader = await this.#nextLeader();
      await this.#send(leader);
      await this.#follow(leader);
    }
  }

  /** The current leader, or the next one if there is none. */
  async #nextLeader(): Promise<Leader> {
    const { header, kvs } = await this.#client.range(this.#queue.firstRequest);
    const first = kvs[0];
    if (first !== undefined)
      return { header: defined(header, HAS_HEADER), kv: KeyValue.decode(first) };
    const startRevision = defined(header, HAS_HEADER).revision + 1;
    using watch = this.#client.watch({ ...this.#queue.range, startRevision });
    for (;;) {
      const response = await watch.next();
      const put = response.events.map((event) => Event.decode(event)).find(isPut);
      if (put === undefined) continue;
      const kv = keyValueOf(put);
      // Later events of this response are read again, by the watch that follows the leader.
      return {
        header: { ...defined(response.header, HAS_HEADER), revision: kv.modRevision },
        kv,
      };
    }
  }

  /** Sends each value that the leader proclaims, until its key is deleted. */
  async #follow({ header, kv }: Leader): Promise<void> {
    using watch = this.#client.watch({ key: kv.key, startRevision: header.revision + 1 });
    for (;;) {
      const response = await watch.next();
      for (const event of response.events.map((bytes) => Event.decode(bytes))) {
        if (!isPut(event)) return;
        const newHeader = defined(response.header, HAS_HEADER);
        await this.#send({ header: newHeader, kv: keyValueOf(event) });
      }
    }
  }

  /** Sends a message, and waits for the stream to drain if its buffer is full. */
  async #send(leader: Leader): Promise<void> {
    if (!this.#call.send(LeaderResponse.encode(leader))) {
      this.#writable = new Promise((resolve) => {
        this.#resolveWritable = resolve;
      });
    }
    await this.#writable;
  }
}

/** The leader, or a new value of its key, as it is sent to the observer. */
interface Leader {
  readonly header: ResponseHeader;
  readonly kv: KeyValue;
}

const HAS_HEADER = 'every response of an etcd service must have a header';

function isPut(event: Event): boolean {
  return event.type === EventType.PUT;
}

function keyValueOf(event: Event): KeyValue {
  return KeyValue.decode(defined(event.kv, 'an event must have a kv'));
}
