import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Registration } from '../../../../src/member/first-start/initial-plan.ts';
import { joinRegistry, readRegistry } from '../../../../src/server/discovery/join-registry.ts';
import type { Registrations, Registry } from '../../../../src/server/discovery/registry.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

/** An in-memory registry with fault injection. */
class FakeRegistry implements Registry {
  sizeText: string | undefined;
  readonly registered: Registration[] = [];
  /** Number of calls that fail from now on. */
  failures = 0;
  #waiting: (() => void)[] = [];

  constructor(size: string | undefined, registered: readonly Registration[] = []) {
    this.sizeText = size;
    this.registered.push(...registered);
  }

  async size(): Promise<string | undefined> {
    this.#injectFailure();
    return this.sizeText;
  }

  async members(): Promise<Registrations> {
    this.#injectFailure();
    return { members: [...this.registered], revision: this.registered.length };
  }

  async register(member: Registration): Promise<void> {
    this.#injectFailure();
    const at = this.registered.findIndex(({ id }) => id === member.id);
    if (at < 0) this.registered.push(member);
    else this.registered[at] = member;
    for (const wake of this.#waiting) wake();
    this.#waiting = [];
  }

  async change(revision: number): Promise<void> {
    this.#injectFailure();
    if (this.registered.length > revision) return;
    await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  close(): void {}

  #injectFailure(): void {
    if (this.failures === 0) return;
    this.failures--;
    throw new TypeError('no answer');
  }
}

const member = (id: string): Registration => ({ id, peers: `m${id}=http://10.0.0.${id}:2380` });

function join(registry: Registry, id: string, pauses: number[] = []): Promise<readonly string[]> {
  const pause = (ms: number): Promise<void> => {
    pauses.push(ms);
    return Promise.resolve();
  };
  return joinRegistry(registry, member(id), { logger: new RecordingLogger(), pause });
}

const PEERS = ['1', '2', '3'].map((id) => member(id).peers);

describe('joinRegistry', () => {
  it('every member gets the full member list, in registration order', async () => {
    const registry = new FakeRegistry('3');
    const found = await Promise.all(['1', '2', '3'].map((id) => join(registry, id)));
    assert.deepEqual(found, [PEERS, PEERS, PEERS]);
  });

  it('a member that finds the cluster full gets DISCOVERY_FULL without registering', async () => {
    const registry = new FakeRegistry('2', [member('1'), member('2')]);
    const message = 'discovery: cluster is full';
    await assert.rejects(join(registry, '3'), { code: 'DISCOVERY_FULL', message });
    assert.equal(registry.registered.length, 2);
    assert.deepEqual(await join(registry, '2'), PEERS.slice(0, 2));
  });

  it('two members race for the last slot -> the later one gets DISCOVERY_FULL', async () => {
    const registry = new FakeRegistry('2', [member('1')]);
    const [second, third] = await Promise.allSettled([join(registry, '2'), join(registry, '3')]);
    assert.deepEqual(second, { status: 'fulfilled', value: PEERS.slice(0, 2) });
    assert.equal(third?.status === 'rejected' && third.reason.code, 'DISCOVERY_FULL');
  });

  it('readRegistry waits for all members without registering, even on a full cluster', async () => {
    const registry = new FakeRegistry('2', [member('1')]);
    const ports = { logger: new RecordingLogger(), pause: () => Promise.resolve() };
    const reading = readRegistry(registry, ports);
    await join(registry, '2');
    assert.deepEqual(await reading, PEERS.slice(0, 2));
    assert.deepEqual(await readRegistry(registry, ports), PEERS.slice(0, 2));
    assert.equal(registry.registered.length, 2);
  });

  it('rejects a missing or invalid cluster size', async () => {
    const rows = [
      [undefined, 'DISCOVERY_NO_SIZE', 'discovery: size key not found'],
      ['', 'DISCOVERY_BAD_SIZE', 'discovery: size key is bad'],
      ['0', 'DISCOVERY_BAD_SIZE', 'discovery: size key is bad'],
      ['-3', 'DISCOVERY_BAD_SIZE', 'discovery: size key is bad'],
      ['3x', 'DISCOVERY_BAD_SIZE', 'discovery: size key is bad'],
    ] as const;
    for (const [size, code, message] of rows) {
      await assert.rejects(join(new FakeRegistry(size), '1'), { code, message });
    }
  });

  it('retries a failing service with exponential backoff, up to 256 s', async () => {
    const registry = new FakeRegistry('1');
    registry.failures = 10;
    const pauses: number[] = [];
    assert.deepEqual(await join(registry, '1', pauses), PEERS.slice(0, 1));
    const seconds = [2, 4, 8, 16, 32, 64, 128, 256, 256, 256];
    assert.deepEqual(
      pauses,
      seconds.map((one) => one * 1000),
    );
  });

  it('malformed registrations do not count towards the cluster size', async () => {
    const registry = new FakeRegistry('1', [{ id: 'x', peers: 'nonsense' }]);
    assert.deepEqual(await join(registry, '1'), PEERS.slice(0, 1));
  });
});
