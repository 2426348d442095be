/** Replaces a lost member as kubeadm does: remove it, add a learner, and promote that. */
import { rename } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import {
  ClusterService,
  MemberAddRequest,
  MemberAddResponse,
  MemberPromoteRequest,
  MemberRemoveRequest,
} from '../../src/pb/index.ts';
import { freePort, MemberProcess } from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';
import { ConnectionGroup, type Endpoint } from '../load/connection-group.ts';
import { callOnce, LONG_STALL_MS, revisionOf, statusOf } from '../load/control-client.ts';
import { POLL_MS, untilAnswered } from './first-answer.ts';
import type { MeasuredCluster } from './measured-cluster.ts';

const { MemberAdd, MemberPromote, MemberRemove } = ClusterService.methods;
const NAME = 'replacement';
/**
 * A membership change is rejected until the members have been connected for five seconds, and a
 * promotion until the learner has caught up. A member that lags in applying rejects it before proposing.
 */
const NOT_YET = /unhealthy cluster|in sync with leader|waiting for the applied index/;
const CHANGE_MS_MAX = 900_000;

/**
 * Kills `old`, and changes the membership through `via`. Resolves when the new member, which takes
 * the index of `old` in the cluster, responds to a linearizable read.
 */
export async function replaceMember(
  cluster: MeasuredCluster,
  old: MemberProcess,
  via: Endpoint,
): Promise<void> {
  const ID = await memberIdOf(cluster.endpointOf(old));
  await old.kill();
  // Deleting gigabytes now would delay the other members, which share the disk.
  await rename(old.dataDir, removedDirectoryOf(old));
  await changeMembership(via, MemberRemove.path, MemberRemoveRequest.encode({ ID }));

  const peerPort = await freePort();
  const add = MemberAddRequest.encode({
    peerURLs: [`http://127.0.0.1:${peerPort}`],
    isLearner: true,
  });
  const added = MemberAddResponse.decode(await changeMembership(via, MemberAdd.path, add));
  const initialCluster = added.members
    .map(({ name, peerURLs }) => `${name === '' ? NAME : name}=${peerURLs[0]}`)
    .join();
  const { memberOptions } = cluster;
  const member = await MemberProcess.launch({
    ...memberOptions,
    flags: [...memberOptions.flags, '--initial-cluster-state=existing'],
    name: NAME,
    folder: old.folder,
    peerPort,
    initialCluster,
  });
  cluster.members[cluster.members.indexOf(old)] = member;

  const promote = MemberPromoteRequest.encode({ ID: added.member?.ID ?? 0n });
  await changeMembership(via, MemberPromote.path, promote);
  await untilAnswered(() => revisionOf([cluster.endpointOf(member)]), POLL_MS);
}

/** Where {@link replaceMember} leaves the old member's data. */
export function removedDirectoryOf({ dataDir }: MemberProcess): string {
  return `${dataDir}.removed`;
}

async function memberIdOf(endpoint: Endpoint): Promise<bigint> {
  const group = new ConnectionGroup([endpoint], 1);
  try {
    return (await statusOf(group)).header?.memberId ?? 0n;
  } finally {
    group.close();
  }
}

async function changeMembership(
  via: Endpoint,
  path: string,
  body: Uint8Array,
): Promise<Uint8Array> {
  const deadlineMs = performance.now() + CHANGE_MS_MAX;
  for (;;) {
    // A rejected call closes its connection.
    const group = new ConnectionGroup([via], 1, LONG_STALL_MS);
    try {
      return await callOnce(group, path, body);
    } catch (error) {
      const isEarly = error instanceof BenchError && NOT_YET.test(error.message);
      if (!isEarly || performance.now() > deadlineMs) throw error;
    } finally {
      group.close();
    }
    await pause(POLL_MS);
  }
}
