/** Predicts the phase `plan` for a member without a WAL, by one decision that is not carried out. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClusterMember, hexId } from '../../member/cluster/member.ts';
import { startRefused } from '../../member/cluster/server-error.ts';
import type { DiscoveryConfig } from '../../member/config/discovery-config.ts';
import { listenPoints } from '../../member/config/listen-points.ts';
import type { Wait } from '../../member/first-start/decide.ts';
import type { LocalDisks } from '../../member/first-start/first-start.ts';
import { FirstStart } from '../../member/first-start/first-start.ts';
import { RaftSenders } from '../../member/first-start/raft-senders.ts';
import { hintOf } from '../../member/first-start/wait-log.ts';
import { httpServer } from '../../server/net/http-server.ts';
import { ListenError } from '../../server/net/listen-on.ts';
import { ListeningPorts } from '../../server/net/listening-ports.ts';
import { realClock } from '../../server/platform/real-ports.ts';
import {
  firstStartPorts,
  startingPeerHandler,
  warnOfDataBeside,
} from '../start/open-first-start.ts';
import { BackupCheck } from '../start/permit-bootstrap.ts';
import type { Prepared } from '../start/prepare.ts';
import { PEER_TIMEOUT_MS } from './check-cluster.ts';
import type { Report } from './report.ts';

/** Returns the members that it would join. Rejects as the start would. */
export async function checkNewMember(
  prepared: Prepared,
  report: Report,
): Promise<readonly ClusterMember[]> {
  const { config } = prepared;
  const isNew = config.initialClusterState === 'new';
  using ports = firstStartPorts(prepared);
  if (config.discovery !== undefined && isNew)
    return checkDiscovery(config.discovery, ports.disks, report);
  const senders = isNew ? await listenForSenders(prepared) : undefined;
  if (isNew && senders === undefined)
    report.skip('new member: whether a running cluster expects a member at its peer URLs');
  const firstStart = await FirstStart.open(config, 'none', { ...ports, senders });
  const decision = await firstStart.judge(PEER_TIMEOUT_MS);
  if (decision.kind === 'refuse') throw decision.error;
  if (decision.kind === 'join') return decision.plan?.others ?? decision.cluster.members;
  if (decision.kind === 'wait') {
    reportWait(decision, hintOf(decision, ports.disks), report);
    await checkBackup(decision, prepared, report);
  }
  if (decision.kind === 'replace')
    report.warn(
      `new member: it has run before, and would ask the leader to replace ${hexId(decision.own.id)}`,
    );
  else if (isNew) warnOfDataBeside({ config, logger: report.logger });
  return [];
}

function reportWait({ reason, remedy }: Wait, hint: string | undefined, report: Report): void {
  if (remedy?.kind === 'restart') throw startRefused(reason, remedy.hint);
  if (hint !== undefined) report.warn(`new member: it would wait: ${reason}. ${hint}`);
  else
    report.skip(
      `new member: whether it has run before; it waits until its peers show that (${reason})`,
    );
}

async function checkBackup({ remedy }: Wait, prepared: Prepared, report: Report): Promise<void> {
  if (remedy?.kind !== 'bootstrap') return;
  using check = new BackupCheck(prepared);
  const objection = await check.objection();
  if (objection) report[objection.isFinal ? 'error' : 'warn'](`new member: ${objection.reason}`);
}

function checkDiscovery(discovery: DiscoveryConfig, disks: LocalDisks, report: Report): [] {
  const misplaced = disks.findMisplaced();
  if (misplaced !== undefined) throw misplaced;
  if (discovery.api === 'v2' && discovery.needsProxy)
    report.error('new member: it needs discovery, and --discovery-proxy is not implemented');
  else report.skip('new member: the outcome of discovery, which registers this member');
  return [];
}

/** Listens on the peer URLs for as long as a start does; undefined if that is impossible. */
async function listenForSenders({
  config,
  peerTls: { accepting: tls },
  logger,
}: Prepared): Promise<RaftSenders | undefined> {
  const points = listenPoints(config.listenPeerUrls, []);
  // A dry run writes neither a socket file nor a self-signed certificate.
  if (points.some(({ url, secure }) => 'path' in url || (secure && tls === undefined)))
    return undefined;
  // Without SO_REUSEPORT, which would take connections from a running member.
  const socketReuse = { ...config.socketReuse, port: false };
  const ports = new ListeningPorts({ ...config, socketReuse }, logger);
  try {
    const port = await ports.open({ points, tls, callers: 'peer' });
    const senders = new RaftSenders(config, realClock);
    port.serveProvisionally(httpServer(startingPeerHandler(senders, () => undefined)));
    while (senders.remainingMs > 0) await sleep(senders.remainingMs);
    return senders;
  } catch (error) {
    if (error instanceof ListenError) return undefined;
    throw error;
  } finally {
    await ports.close(0);
  }
}
