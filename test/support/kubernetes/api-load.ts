/** Writers that create ConfigMaps through an API server, and a watch that records them. */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../until.ts';
import type { ApiServer } from './api-server.ts';

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
const WRITERS = 3;
/** Limits the load. No assertion depends on it. */
const PAUSE_MS = 200;

interface ConfigMap {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly data: unknown;
}

/** A ConfigMap as stored. Its resourceVersion is the revision in etcd. */
interface Write {
  readonly name: string;
  readonly revision: number;
  readonly data: unknown;
}

export class ApiLoad {
  /** Without the watch cache, the watch and the lists are served by etcd itself. */
  static readonly API_SERVER_FLAGS: readonly string[] = ['--watch-cache-sizes=configmaps#0'];

  readonly acknowledged: Write[] = [];
  /** The errors of writes whose outcome is unknown, since a member stopped. None is repeated. */
  readonly failed: string[] = [];
  watchResumptions = 0;
  readonly #server: ApiServer;
  readonly #watched: Write[] = [];
  readonly #writers: Promise<void>[] = [];
  #error: Error | undefined;
  #isStopped = false;

  constructor(server: ApiServer) {
    this.#server = server;
    const record = (error: Error): void => {
      this.#error ??= error;
    };
    // The watch ends with the API server.
    this.#watch().catch(record);
    for (let n = 0; n < WRITERS; n++) this.#writers.push(this.#write(`w${n}`).catch(record));
  }

  /** Waits until some more writes are acknowledged, and returns the revision of the last. */
  async untilProgress(): Promise<number> {
    const count = this.acknowledged.length + 3 * WRITERS;
    const last = await this.#until('writes are acknowledged', () => this.acknowledged[count - 1]);
    return last.revision;
  }

  /**
   * Asserts that each write acknowledged so far is stored, and that the watch has delivered exactly
   * the stored writes, in order.
   */
  async verify(): Promise<void> {
    const acknowledged = [...this.acknowledged];
    const { status, body } = await this.#server.request('GET', CONFIG_MAPS);
    assert.equal(status, 200, body);
    const stored = (JSON.parse(body) as { items: ConfigMap[] }).items
      .map(writeOf)
      .sort((a, b) => a.revision - b.revision);
    const byName = new Map(stored.map((write) => [write.name, write]));
    for (const write of acknowledged) assert.deepEqual(byName.get(write.name), write);
    const last = stored.at(-1)?.revision ?? assert.fail('nothing is stored');
    await this.#until(`the watch reaches revision ${last}`, () =>
      this.#watched.some(({ revision }) => revision >= last),
    );
    assert.deepEqual(
      this.#watched.filter(({ revision }) => revision <= last),
      stored,
    );
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }

  #until<T>(what: string, condition: () => T): Promise<NonNullable<Exclude<T, false>>> {
    return until(
      () => `${what}; last failed write: ${this.failed.at(-1)}`,
      () => {
        assert.ifError(this.#error);
        return condition();
      },
    );
  }

  async #write(writer: string): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      const name = `${writer}-${n}`;
      const configMap = { metadata: { name }, data: { value: name.repeat(20) } };
      const { status, body } = await this.#server.request('POST', CONFIG_MAPS, configMap);
      if (status === 201) this.acknowledged.push(writeOf(JSON.parse(body) as ConfigMap));
      else if (status >= 500) this.failed.push((JSON.parse(body) as { message: string }).message);
      else assert.fail(`creating ${name}: ${status} ${body}`);
      await sleep(PAUSE_MS);
    }
  }

  /**
   * Watches from the start of the history. A watch that moves to another member during an election
   * is rejected there, by etcd too. Only then is it resumed, from the last event, as an informer does.
   */
  async #watch(): Promise<void> {
    for (;;) {
      const failure = await this.#watchFrom(this.#watched.at(-1)?.revision ?? 1);
      assert.match(failure, /etcdserver: no leader/);
      this.watchResumptions++;
      await sleep(PAUSE_MS);
    }
  }

  /** Records the events after `revision`, and returns why the watch ended. */
  async #watchFrom(revision: number): Promise<string> {
    const path = `${CONFIG_MAPS}?watch=true&resourceVersion=${revision}`;
    const input = await this.#server.open('GET', path);
    try {
      for await (const line of createInterface({ input })) {
        const event = JSON.parse(line) as { type: string; object: ConfigMap };
        if (event.type !== 'ADDED') return line;
        this.#watched.push(writeOf(event.object));
      }
      return 'the API server closed the watch';
    } finally {
      input.destroy();
    }
  }
}

function writeOf({ metadata, data }: ConfigMap): Write {
  return { name: metadata.name, revision: Number(metadata.resourceVersion), data };
}
