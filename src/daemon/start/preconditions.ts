/**
 * The preconditions of the migration and upgrade guides. A start and the dry run share these checks.
 */
import type { Logger } from '../../base/ports/logger.ts';
import { alarmName } from '../../member/api/maintenance.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { Config } from '../../member/config/config.ts';
import type { CheckNewVoter } from '../../member/data-dir/take-over.ts';
import { checkNewVoter } from '../../member/runtime/etcd-peers/etcd-queries.ts';
import type { AlarmMember } from '../../pb/index.ts';
import { etcdQueries } from '../../server/peer/rpc/http-etcd-queries.ts';
import type { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { exposedBackups } from '../../server/platform/logging/rotating-file.ts';

export function warnOfFiles(config: Config, logger: Logger): void {
  const exposed = config.auditLog === undefined ? [] : exposedBackups(config.auditLog.path);
  if (exposed.length > 0)
    logger.warn('all local users can read rotated audit logs; run chmod 600 on them', {
      files: exposed,
    });
}

export function warnOfAlarms(alarms: readonly AlarmMember[], logger: Logger): void {
  if (alarms.length === 0) return;
  logger.warn(
    'alarms are active; disarm them before a migration or an upgrade, since releases apply different writes during an alarm',
    { alarms: alarms.map(({ alarm, memberID }) => `${alarmName(alarm)} at ${hexId(memberID)}`) },
  );
}

/** The check before a takeover. `--root-password-file` is about to enable auth. */
export function takeOverCheck(config: Config, remote: HttpRemoteCluster): CheckNewVoter {
  return async (facts, others) => {
    if (config.forceNewCluster) return;
    const isAuthEnabled = facts.isAuthEnabled || config.rootPasswordFile !== '';
    await checkNewVoter({ ...facts, isAuthEnabled }, others, etcdQueries(remote));
  };
}
