/**
 * Cuts the power of real ext4 file systems under puts, compactions and defragmentations. `CUTS=` sets the
 * number of cuts in each test, and `SEED=` varies their moments.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../sim/seeded-random.ts';
import {
  call,
  type Fields,
  type GrpcClient,
  grpcClient,
} from '../../support/clients/grpc-client.ts';
import { FreezableDisk, freezableDiskSkipReason } from '../../support/faults/freezable-disk.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import type { MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const CUTS = Number(process.env['CUTS'] ?? 3);
const SEED = Number(process.env['SEED'] ?? 1);
const FLAGS = ['--snapshot-count=20', '--snapshot-catchup-entries=5'];
const VALUE_BYTES = [50, 3000, 9000, 100_000];
const KEYS_PER_WRITER = 60;

const valueOf = (serial: number): Buffer =>
  Buffer.alloc(VALUE_BYTES[serial % 4] ?? 0, `${serial} `);
const rpc = (client: GrpcClient, method: string, request: Fields = {}) =>
  call(client, `/etcdserverpb.${method}`, request);

/** Members on disks of their own, and what their clients were promised. */
class Rack {
  readonly random = new SeededRandom(SEED);
  readonly members: MemberProcess[];
  puts = 0;
  readonly #disks: FreezableDisk[];
  /** The serial number of each key's last acknowledged value. */
  readonly #acknowledged = new Map<string, number>();
  #serial = 0;
  #clients: Promise<unknown> | undefined;

  /** `walDisk` holds the WAL of the first member, and belongs to the rack from then on. */
  static async start(
    t: TestContext,
    size: number,
    flags: string[] = [],
    walDisk?: FreezableDisk,
  ): Promise<Rack> {
    const disks = Array.from({ length: size }, () => new FreezableDisk());
    const folders = disks.map(({ folder }) => folder);
    if (walDisk !== undefined) disks.push(walDisk);
    const memberFlags = [walDisk === undefined ? [] : [`--wal-dir=${walDisk.folder}/wal`]];
    const starting = LiveCluster.start(size, { folders, memberFlags, flags: [...FLAGS, ...flags] });
    t.after(async () => {
      walDisk?.thaw();
      await starting.then((cluster) => cluster.dispose()).catch(() => undefined);
      for (const disk of disks) disk.dispose();
    });
    return new Rack((await starting).members, disks);
  }

  constructor(members: MemberProcess[], disks: FreezableDisk[]) {
    this.members = members;
    this.#disks = disks;
  }

  /** Starts clients that work until the next cut, and waits for enough puts to need a snapshot. */
  async load(): Promise<void> {
    const client = grpcClient(this.members[0]?.endpoint ?? '');
    const workers = [this.#write(client, 'a'), this.#write(client, 'b'), this.#maintain(client)];
    this.#clients = Promise.allSettled(workers).then(() => client.close());
    const puts = this.puts + 60;
    await until('puts are acknowledged', () => this.puts > puts);
  }

  /** Cuts the power of all members at the same moment, and starts them again. */
  async cut(): Promise<void> {
    for (const member of this.members) member.signal('SIGSTOP');
    for (const disk of this.#disks) disk.cutPower();
    for (const disk of this.#disks) disk.thaw();
    for (const member of this.members) await member.kill();
    await this.#clients;
    for (const disk of this.#disks) disk.powerOn();
    for (const member of this.members) member.spawn();
  }

  async verify(): Promise<void> {
    for (const member of this.members) {
      await member.untilServing();
      const client = grpcClient(member.endpoint);
      try {
        const { kvs = [] } = await rpc(client, 'KV/Range', { key: 'a', rangeEnd: 'c' });
        const stored = new Map(
          (kvs as Record<string, Buffer>[]).map(({ key, value }) => [String(key), value]),
        );
        for (const [key, serial] of this.#acknowledged) {
          const value = stored.get(key) ?? Buffer.alloc(0);
          const found = Number.parseInt(value.toString('latin1', 0, 20), 10);
          assert.ok(
            found >= serial && value.equals(valueOf(found)),
            `lost put ${serial} of ${key}`,
          );
        }
        // Reads every row of the history.
        await rpc(client, 'Maintenance/HashKV');
      } finally {
        client.close();
      }
    }
  }

  async #write(client: GrpcClient, prefix: string): Promise<never> {
    for (;;) {
      const [key, serial] = [prefix + this.random.below(KEYS_PER_WRITER), ++this.#serial];
      await rpc(client, 'KV/Put', { key, value: valueOf(serial) });
      this.#acknowledged.set(key, serial);
      this.puts++;
    }
  }

  async #maintain(client: GrpcClient): Promise<never> {
    for (;;) {
      const { header } = await rpc(client, 'KV/Put', { key: 'maintenance' });
      await rpc(client, 'KV/Compact', { revision: (header as Fields)['revision'], physical: true });
      if (this.random.below(2) === 0) await rpc(client, 'Maintenance/Defragment');
      await sleep(this.random.below(200));
    }
  }
}

describe(`power loss (SEED=${SEED})`, { skip: freezableDiskSkipReason() }, () => {
  it('a single member loses no acknowledged write to power cuts under load, at shutdown or at startup', async (t) => {
    const rack = await Rack.start(t, 1);
    const [member] = rack.members as [MemberProcess];
    for (let cut = 0; cut < CUTS; cut++) {
      if (cut % 3 === 2)
        await until('the start has begun', () => member.log.includes('memory budget'));
      else await rack.verify().then(() => rack.load());
      if (cut % 3 === 0) member.signal('SIGTERM');
      await sleep(rack.random.below(300));
      await rack.cut();
    }
    await rack.verify();
    t.diagnostic(`${CUTS} cuts, ${rack.puts} acknowledged puts`);
  });

  it('three members lose no acknowledged write to power cuts under load or during a snapshot install', async (t) => {
    const rack = await Rack.start(t, 3);
    const follower = rack.members[2] as MemberProcess;
    let interrupted = 0;
    for (let cut = 0; cut < CUTS; cut++) {
      const needsSnapshot = cut % 2 === 0;
      if (needsSnapshot) await follower.kill();
      await rack.load();
      if (needsSnapshot) {
        follower.spawn();
        await until('a snapshot arrives', () =>
          follower.log.includes('receiving database snapshot'),
        );
      }
      await sleep(rack.random.below(300));
      if (needsSnapshot && !follower.log.includes('applied snapshot')) interrupted++;
      await rack.cut();
      await rack.verify();
    }
    t.diagnostic(
      `${CUTS} cuts, ${interrupted} within a snapshot install, ${rack.puts} acknowledged puts`,
    );
  });

  it('three members lose no acknowledged write to power cuts while one is ahead of its hung WAL', async (t) => {
    const walDisk = new FreezableDisk();
    const rack = await Rack.start(t, 3, [], walDisk);
    const [ahead] = rack.members as [MemberProcess];
    for (let cut = 0; cut < CUTS; cut++) {
      await rack.load();
      // Its backend is on another disk, and could take the puts that it acknowledges from now on.
      walDisk.freeze();
      const puts = rack.puts + 20;
      await until('puts are acknowledged during the hang', () => rack.puts > puts);
      await until('the WAL is stalled', () => ahead.log.includes('"stage":"WAL"'));
      if (cut % 3 === 1) ahead.signal('SIGTERM');
      if (cut % 3 === 2) walDisk.thaw();
      await sleep(rack.random.below(300));
      await rack.cut();
      await rack.verify();
    }
    t.diagnostic(`${CUTS} cuts, ${rack.puts} acknowledged puts`);
  });

  it('control: with --unsafe-no-fsync, a power cut does lose writes', async (t) => {
    const rack = await Rack.start(t, 1, ['--unsafe-no-fsync']);
    await rack.load();
    await rack.cut();
    await assert.rejects(rack.verify(), /lost put|"level":"fatal"/);
  });
});
