/** A load of puts, reads, leases and locks, of which no call may fail. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Metadata } from '@grpc/grpc-js';
import { renew } from '../core/lease/live-leases.ts';
import { call, type Fields, type GrpcClient } from './grpc-client.ts';

const REQUIRE_LEADER = new Metadata({ waitForReady: true });
REQUIRE_LEADER.set('hasleader', 'true');

const ask = (client: GrpcClient, path: string, request: Fields) =>
  call(client, path, request, REQUIRE_LEADER);

export async function versionOf(client: GrpcClient, key: Buffer): Promise<number> {
  const { kvs = [] } = await ask(client, '/etcdserverpb.KV/Range', { key });
  return Number((kvs as Fields[])[0]?.['version'] ?? 0);
}

/** Clients that never retry, and count the acknowledged puts of each key. */
export class CountingClients {
  readonly #puts = new Map<string, number>();

  /** Works through `clients` before, during and after `fault`. Rejects if any request fails. */
  async during(clients: GrpcClient[], fault: () => Promise<unknown>): Promise<void> {
    const steps = clients.flatMap((client, at) => [
      ...[0, 1, 2, 3].map((writer) => () => this.#put(client, `key-${at}-${writer}`)),
      () => this.#read(client, `key-${at}-0`),
      () => this.#lock(client, at + 1),
    ]);
    await Promise.all(steps.map((step) => step()));
    const done = new AbortController();
    const loops = steps.map(async (step) => {
      while (!done.signal.aborted) await step().then(() => sleep(2));
    });
    await Promise.all([
      ...loops,
      sleep(20)
        .then(fault)
        .finally(() => done.abort()),
    ]);
  }

  async checkVersions(client: GrpcClient): Promise<void> {
    assert.ok(this.#puts.size > 0);
    for (const [key, puts] of this.#puts)
      assert.equal(await versionOf(client, Buffer.from(key)), puts, key);
  }

  async #put(client: GrpcClient, key: string): Promise<void> {
    await ask(client, '/etcdserverpb.KV/Put', { key: Buffer.from(key) });
    this.#puts.set(key, (this.#puts.get(key) ?? 0) + 1);
  }

  async #read(client: GrpcClient, key: string): Promise<void> {
    const acknowledged = this.#puts.get(key) ?? 0;
    assert.ok((await versionOf(client, Buffer.from(key))) >= acknowledged, 'a stale read');
  }

  async #lock(client: GrpcClient, ID: number): Promise<void> {
    await ask(client, '/etcdserverpb.Lease/LeaseGrant', { ID, TTL: 60 });
    await ask(client, '/v3lockpb.Lock/Lock', { name: Buffer.from('lock'), lease: ID });
    assert.deepEqual(await renew(client, [ID]), [60]);
    await ask(client, '/etcdserverpb.Lease/LeaseRevoke', { ID });
  }
}
