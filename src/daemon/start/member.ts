/** Phase 5: reads the state into memory, checks it, and joins raft. */
import { resolve } from 'node:path';
import { defined } from '../../base/assert.ts';
import { type Config, requestTimeoutMs } from '../../member/config/config.ts';
import { checkIgnoredPassword } from '../../member/config/ignored/protections.ts';
import { DatabaseFile } from '../../member/data-dir/database-file.ts';
import { Provenance } from '../../member/runtime/divergence/provenance.ts';
import { VerdictKeeper } from '../../member/runtime/divergence/verdict-keeper.ts';
import { peerReadTimeoutMs } from '../../member/runtime/health/health.ts';
import { Member } from '../../member/runtime/member.ts';
import { memberOptions } from '../../member/runtime/member-options.ts';
import { ResponseMemory } from '../../member/runtime/response-memory.ts';
import { peerVersionFetcher } from '../../member/runtime/tasks/version-monitor.ts';
import { exportJobs } from '../../server/disk-backend/jobs/export-job.ts';
import { snapshotJobs } from '../../server/disk-backend/jobs/snapshot-job.ts';
import type { HttpPeerTransport } from '../../server/peer/http-peer-transport.ts';
import { etcdQueries } from '../../server/peer/rpc/http-etcd-queries.ts';
import { checkSpaceAsync, freeBytesAsync } from '../../server/platform/files/disk-space.ts';
import { growingFiles } from '../../server/platform/files/growing-file.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { SpoolFiles } from '../../server/platform/files/spool-files.ts';
import { RealHostMemory } from '../../server/platform/memory/host-memory.ts';
import { readProcessFacts } from '../../server/platform/process-facts.ts';
import { pinReaderScript } from '../../server/platform/reader-thread/reader-thread.ts';
import { realClock, realRandom, realScheduler } from '../../server/platform/real-ports.ts';
import { checkState } from './check-state.ts';
import { guardV2Backups } from './guard-v2-backups.ts';
import { openPeerClients, openTransport, type PeerClients } from './peer-clients.ts';
import type { Stored } from './storage.ts';

export interface Joined extends Stored {
  readonly member: Member;
  readonly transport: HttpPeerTransport;
  readonly peerClients: PeerClients;
  readonly provenance: Provenance;
}

/** Resolves in the turn in which raft starts, so the member has not applied any entry yet. */
export async function startMember(stored: Stored): Promise<Joined> {
  const { config, storage, attempt, logger } = stored;
  pinReaderScript();
  const provenance = new Provenance(new NodeFileSystem(config), resolve(config.dataDir, 'member'));
  attempt.stack.push(() => provenance.settled());
  if (provenance.wasMalformed)
    logger.warn('failed to parse member/provenance.json; this member is judged again, as a copy');
  if (config.forceNewCluster) await VerdictKeeper.clearStored(provenance);
  const peerClients = openPeerClients(stored);
  attempt.stack.push(() => peerClients.close());
  const { atLeader, remoteCluster, remoteHashes, extensionRpc, pollingRpc } = peerClients;
  let connected: HttpPeerTransport | undefined;
  const request: HttpPeerTransport['request'] = (id, rpc, text, byHttp) =>
    connected?.request(id, rpc, text, byHttp) ?? byHttp();
  const disk = diskPorts(stored);
  stored.takeOwnership();
  const member = await Member.start(memberOptions(config), storage, {
    clock: realClock,
    scheduler: realScheduler,
    random: realRandom,
    logger: logger.named('member'),
    log: stored.log,
    syncs: stored.disk.wal.syncSeconds,
    etcdDbFiles: storage.etcdDbFiles,
    walFiles: disk.walFiles,
    snapshotStorage: disk.snapshotStorage,
    takeSnapshot: disk.takeSnapshot,
    databaseFile: disk.databaseFile,
    responses: disk.responses,
    hostMemory: new RealHostMemory(),
    provenance,
    others: stored.others,
    atLeader,
    remoteHashes,
    etcdQueries: etcdQueries(remoteCluster),
    callPeer: (peer, rpc, text) => {
      const byHttp = (): Promise<string> => pollingRpc.callText(peer, rpc, text);
      return rpc === 'health' || rpc === 'summary' ? request(peer.id, rpc, text, byHttp) : byHttp();
    },
    readAtPeer: ({ peerURLs }) => remoteCluster.servesRead(peerURLs, peerReadTimeoutMs(config)),
    fetchPeerVersions: peerVersionFetcher(remoteCluster, requestTimeoutMs(config), (id, byHttp) =>
      request(id, 'version', '', byHttp),
    ),
    fatal: attempt.fail,
    inspect: async (state) => {
      checkIgnoredPassword(config.ignored, state.auth.isEnabled);
      const finding = await checkState(stored, state, { remoteHashes, extensionRpc, provenance });
      // The WAL, or a resumed compaction, may have failed while the state was read.
      attempt.throwIfFailed();
      return finding;
    },
    connect: (ends) => {
      connected = openTransport(stored, ends);
      return connected;
    },
  });
  const transport = defined(connected, 'a started member must have a peer transport');
  attempt.stack.push((sinceMs) => member.stop(remainingStopTime(config, sinceMs)));
  guardV2Backups(stored, member);
  attempt.stack.push(() => transport.stop());
  // Pushed a second time, so that the peer clients close before the member stops, and no peer's
  // response arrives during the stop.
  attempt.stack.push(() => peerClients.close());
  stored.corruptionListeners.push((error) => member.reportCorruption(error));
  // Raft has its own copy of this array. Empty the original, or it would keep the entries in memory
  // after the raft log is compacted.
  storage.entries.length = 0;
  return { ...stored, member, transport, peerClients, provenance };
}

function diskPorts({ config, storage, listeners, logger: serverLogger }: Stored) {
  const logger = serverLogger.named('storage');
  const { unsafeNoFsync } = config;
  return {
    walFiles: new NodeFileSystem(config).background,
    snapshotStorage: {
      received: storage.received,
      stage: storage.stage,
      checkSpace: checkSpaceAsync,
      createFile: growingFiles({ unsafeNoFsync }),
    },
    takeSnapshot: snapshotJobs(logger),
    databaseFile: new DatabaseFile(storage.snapshotDirectory, {
      files: new NodeFileSystem({ unsafeNoFsync }),
      logger,
      writeState: exportJobs(logger, { unsafeNoFsync }),
    }),
    responses: new ResponseMemory(config.memory.shares, {
      clock: realClock,
      scheduler: realScheduler,
      buffers: listeners.clientBuffers,
      files: new SpoolFiles(resolve(config.dataDir, 'member'), {
        scheduler: realScheduler,
        logger,
        freeBytes: freeBytesAsync,
        openFilesLimit: readProcessFacts().openFilesLimit,
      }),
    }),
  };
}

/**
 * What is left of `--write-db-at-stop-timeout`, which counts from the beginning of the stop
 * (`sinceMs`). At least 1 ms is left, since 0 would disable the write.
 */
function remainingStopTime({ writeDbAtStopTimeoutMs: timeoutMs }: Config, sinceMs: number) {
  const remainingMs = Math.max(timeoutMs - (realClock.monotonicMs() - sinceMs), 1);
  return { writeDbAtStopTimeoutMs: timeoutMs === 0 ? 0 : remainingMs };
}
