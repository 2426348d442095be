/** Stand-ins for the dependencies of a member that a test does not exercise. */
import assert from 'node:assert/strict';
import type { PeerTransport } from '../../../src/base/ports/peer-transport.ts';
import type { Scheduler } from '../../../src/base/ports/scheduler.ts';
import { MEMORY_PLAN_DEFAULT } from '../../../src/member/config/memory-plan.ts';
import type { OpenedStorage } from '../../../src/member/data-dir/open-storage.ts';
import { Provenance } from '../../../src/member/runtime/divergence/provenance.ts';
import type { FetchPeerVersions, MemberPorts } from '../../../src/member/runtime/member-options.ts';
import { ResponseMemory } from '../../../src/member/runtime/response-memory.ts';
import { BackendSnapshot } from '../../../src/member/state-transfer/backend-snapshot.ts';
import { BacklogMemory } from '../../../src/mvcc/index.ts';
import { unlimitedRoom } from '../../../src/mvcc/response-room.ts';
import type { Message } from '../../../src/pb/index.ts';
import { MemoryFileSystem } from '../../sim/memory-file-system.ts';
import { ManualTime } from '../peer/manual-time.ts';

/** Connects to no peer, and drops all messages. */
export const NO_TRANSPORT: PeerTransport<Message> = {
  send: () => undefined,
  addPeer: () => undefined,
  addRemote: () => undefined,
  updatePeer: () => undefined,
  removePeer: () => undefined,
  removeAllPeers: () => undefined,
  activeSince: () => undefined,
  supportsFailover: () => false,
  isFullyStreamed: true,
  activePeers: 0,
  stop: () => Promise.resolve(),
};

/** Reports the version of every peer as unknown. */
export const NO_VERSIONS: FetchPeerVersions = (members, done) => done(members.map(() => undefined));

/**
 * A member with these reaches no peer, takes snapshots on the main thread, keeps all responses in
 * memory, and writes no `member/snap/db`.
 */
export function stubMemberPorts(
  storage: OpenedStorage,
  scheduler: Scheduler,
  backlogBytes = 0,
): Omit<MemberPorts, 'logger' | 'clock' | 'scheduler' | 'random' | 'log' | 'walFiles' | 'fatal'> {
  const yieldTurn = (): Promise<void> => new Promise((resolve) => scheduler.defer(resolve));
  return {
    connect: () => NO_TRANSPORT,
    others: [],
    provenance: volatileProvenance(),
    atLeader: {
      renew: rejectPeerRequest,
      timeToLive: rejectPeerRequest,
      promote: rejectPeerRequest,
      abortLeaseRequests: () => undefined,
    },
    syncs: { count: 0, sum: 0 },
    readAtPeer: () => Promise.resolve(false),
    callPeer: rejectPeerRequest,
    fetchPeerVersions: NO_VERSIONS,
    remoteHashes: { hashAt: rejectPeerRequest },
    snapshotStorage: { ...storage, createFile: () => assert.fail('unexpected snapshot') },
    takeSnapshot: (backend, format) => BackendSnapshot.open({ backend, yieldTurn }, format),
    etcdDbFiles: undefined,
    databaseFile: { writtenBytes: 0, write: () => Promise.resolve() },
    responses: responsesInMemory(scheduler, backlogBytes),
    inspect: () => Promise.resolve(undefined),
  };
}

export function volatileProvenance(): Provenance {
  return new Provenance(new MemoryFileSystem(), '/');
}

/** Without `backlogBytes`, a slow client's watchers become unsynced at once. */
function responsesInMemory(scheduler: Scheduler, backlogBytes: number): ResponseMemory {
  const memory = new ResponseMemory(MEMORY_PLAN_DEFAULT.shares, {
    clock: new ManualTime(),
    scheduler,
    buffers: { bytes: 0, bytesMax: 0 },
    files: { bytes: 0, create: () => assert.fail('unexpected spool'), closeAll: () => undefined },
  });
  const room = unlimitedRoom();
  return Object.assign(memory, {
    backlogs: new BacklogMemory(() => backlogBytes),
    spool: () => room.spool(),
  });
}

function rejectPeerRequest(): Promise<never> {
  return Promise.reject(new Error('no peer serves this request'));
}
