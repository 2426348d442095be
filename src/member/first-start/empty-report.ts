/**
 * How a member without data responds to the peer request `report`, and how members with auto-rejoin use
 * that to agree on a random cluster ID (FIRST-I2). Every peer connection checks that ID, so no data of
 * another bootstrap can enter the cluster, even with the same flags.
 *
 * 1. The _creator_, the initial member whose name sorts first, draws the ID and reports it.
 * 2. Each other member repeats that ID in its own report.
 * 3. Once all of them do, the creator starts. The others follow when a peer runs under that ID.
 *
 * The proposal is never stored: a member that restarts without data may have voted in that cluster.
 */
import type { ClusterId, MemberId } from '../../base/ids.ts';
import { parseLike } from '../../base/parse-like.ts';
import type { Random } from '../../base/ports/random.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import type { NewClusterPlan } from './initial-plan.ts';

export interface EmptyState {
  /** The ID of the new cluster that the member proposes or accepts. */
  readonly proposal?: ClusterId | undefined;
  /** `etcdutl-ts bootstrap` was run there. */
  readonly permitsBootstrap?: boolean;
}

/** The field names are part of the wire format. IDs are in hex. */
interface EmptyReport {
  /** The responder's member ID, derived from its peer URLs and the cluster token. */
  readonly member: string;
  /** The proposal; empty if there is none. */
  readonly cluster: string;
  readonly permitsBootstrap?: boolean | undefined;
}

export function emptyReport(member: MemberId, { proposal, permitsBootstrap }: EmptyState): string {
  const cluster = proposal === undefined ? '' : hexId(proposal);
  return JSON.stringify({ member: hexId(member), cluster, permitsBootstrap } satisfies EmptyReport);
}

/** Undefined unless `member` itself says that it has no data. */
export function parseEmptyReport(text: string, member: MemberId): EmptyState | undefined {
  const report = parseLike<EmptyReport>({ member: '', cluster: '' }, text);
  if (report?.member !== hexId(member)) return undefined;
  return {
    proposal: parseClusterId(report.cluster),
    permitsBootstrap: report.permitsBootstrap === true,
  };
}

export function parseClusterId(hex: string): ClusterId | undefined {
  return /^[0-9a-f]{1,16}$/.test(hex) ? BigInt(`0x${hex}`) : undefined;
}

export function creatorOf({ initialMembers }: NewClusterPlan): ClusterMember {
  return initialMembers.reduce((a, b) => (b.name < a.name ? b : a));
}

/** Only the upper half is random. The lower half is that of the ID that etcd derives. */
export function drawClusterId({ cluster }: NewClusterPlan, random: Random): ClusterId {
  return (BigInt(random.below(2 ** 32)) << 32n) | BigInt.asUintN(32, cluster);
}

/** Whether a cluster ID belongs to this initial cluster and token. */
export function isIdOf({ cluster }: NewClusterPlan, id: ClusterId): boolean {
  return BigInt.asUintN(32, id) === BigInt.asUintN(32, cluster);
}
