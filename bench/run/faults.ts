/** The faults of `all-endpoints`, and what a cluster must be started with to suffer them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  FreezableDisk,
  freezableDiskSkipReason,
} from '../../test/support/faults/freezable-disk.ts';
import {
  HangingDevice,
  hangingDeviceSkipReason,
} from '../../test/support/faults/hanging-device.ts';
import { networkSkipReason, SwitchedNetwork } from '../../test/support/faults/switched-network.ts';
import type { MemberProcess } from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';
import { type LaunchOptions, requireStrace } from './launch-cluster.ts';

export type FaultName =
  | 'pause'
  | 'hung-disk'
  | 'cut-off'
  | 'crash'
  | 'stop'
  | 'cut-link'
  | 'slowing-disk'
  | 'hung-device';

/** A fault of one of three members. Faults of the disk and the network hit the first member only. */
export interface Fault {
  readonly clusterOptions?: Pick<LaunchOptions, 'places' | 'folders'>;
  inject(member: MemberProcess): Promise<void> | void;
  repair?(member: MemberProcess): Promise<void> | void;
  /** Runs `disposeCluster`, and releases what the fault holds. */
  dispose?(disposeCluster: () => Promise<void>): Promise<void>;
}

const SLOW_SYNC_MS = 400;

/** Throws BENCH_OPTIONS if a prerequisite is missing. */
export async function prepareFault(name: FaultName): Promise<Fault> {
  switch (name) {
    case 'crash':
      return { inject: (member) => member.kill() };
    case 'stop':
      return {
        inject: async (member) => {
          await member.stop();
        },
      };
    case 'pause':
      return {
        inject: (member) => member.signal('SIGSTOP'),
        repair: (member) => member.signal('SIGCONT'),
      };
    case 'hung-disk':
      checkPrerequisite(name, freezableDiskSkipReason());
      return prepareHungDisk();
    case 'hung-device':
      checkPrerequisite(name, hangingDeviceSkipReason());
      return prepareHungDevice();
    case 'cut-off':
    case 'cut-link':
      checkPrerequisite(name, networkSkipReason());
      return prepareCut(name === 'cut-off' ? [1, 2] : [1]);
    case 'slowing-disk':
      requireStrace();
      return prepareSlowingDisk();
  }
}

function prepareHungDisk(): Fault {
  const disk = new FreezableDisk();
  return hangOf({
    folder: disk.folder,
    hang: () => disk.freeze(),
    resume: () => disk.thaw(),
    dispose: () => disk.dispose(),
  });
}

async function prepareHungDevice(): Promise<Fault> {
  const device = new HangingDevice();
  await device.mount();
  return hangOf(device);
}

function hangOf(disk: Omit<HangingDevice, 'mount' | 'pause'>): Fault {
  const release = releaseOnce(() => disk.dispose());
  let isDisposing = false;
  return {
    clusterOptions: { folders: [disk.folder] },
    inject() {
      if (!isDisposing) disk.hang();
    },
    repair: () => disk.resume(),
    dispose(disposeCluster) {
      // A process cannot be killed, nor its directory removed, while the disk hangs.
      isDisposing = true;
      disk.resume();
      return disposeCluster().finally(release);
    },
  };
}

/** Attaches strace to a running member. It exits with the member at the latest. */
function prepareSlowingDisk(): Fault {
  let tracer: ChildProcess | undefined;
  return {
    inject({ pid }) {
      const delay = `inject=fsync,fdatasync:delay_enter=${SLOW_SYNC_MS * 1000}`;
      const args = ['-f', '-e', 'trace=fsync,fdatasync', '-e', delay, '-p', String(pid)];
      tracer = spawn('strace', args, { stdio: 'ignore' });
    },
    async repair() {
      if (tracer?.kill() !== true)
        throw new BenchError('BENCH_OPTIONS', 'strace failed to attach to a member; it needs root');
      await once(tracer, 'exit');
    },
  };
}

function prepareCut(peers: readonly number[]): Fault {
  const network = new SwitchedNetwork(3);
  const release = releaseOnce(() => network.dispose());
  return {
    clusterOptions: { places: network.places },
    inject: () => network.split([0], peers),
    repair: () => network.heal(),
    dispose: (disposeCluster) => disposeCluster().finally(release),
  };
}

/** Mounts and namespaces outlive the process, so `release` runs at its exit at the latest. */
function releaseOnce(release: () => void): () => void {
  process.once('exit', release);
  return () => {
    if (!process.listeners('exit').includes(release)) return;
    process.off('exit', release);
    release();
  };
}

function checkPrerequisite(name: FaultName, missing: string | false): void {
  if (missing !== false) throw new BenchError('BENCH_OPTIONS', `the fault ${name} ${missing}`);
}
