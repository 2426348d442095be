/** Evaluates the alert rules that the chart renders, with `promtool test rules`. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { parse } from 'yaml';
import { kubernetesSkipReason } from '../support/kubernetes/api-server.ts';
import { CHART } from '../support/kubernetes/helm.ts';
import { skipWithout } from '../support/prerequisites.ts';
import { run, temporaryFolder } from '../support/processes.ts';

const skip =
  spawnSync('promtool', ['--version']).status === 0
    ? kubernetesSkipReason()
    : skipWithout('promtool', 'needs promtool on the PATH');

const OWN = 'job="etcd-headless",namespace="store"';
/** Samples a minute apart, for five hours. */
const steady = (value: number): string => `${value}+0x300`;
const RISING = '0+1x300';

const HEALTHY: Record<string, string> = {
  up: steady(1),
  etcd_server_has_leader: steady(1),
  etcd_server_quota_backend_bytes: steady(100),
  etcd_mvcc_db_total_size_in_bytes: steady(80),
  etcd_ts_memory_budget_bytes: steady(100),
  etcd_ts_certificate_expiry_timestamp_seconds: steady(31 * 86_400),
  'etcd_ts_limit_used,measure="max-bytes"': steady(79),
  'etcd_ts_limit_maximum,measure="max-bytes"': steady(100),
  'etcd_ts_limit_used,measure="bytes-per-second"': steady(100),
  'etcd_ts_limit_maximum,measure="bytes-per-second"': steady(100),
  etcd_ts_learner_lag_seconds: steady(2),
  etcd_ts_voters: steady(3),
  etcd_ts_spare_voters: steady(1),
  'etcd_ts_health_condition,condition="stall"': steady(0),
  'etcd_ts_health_condition,condition="redirect"': steady(0),
  etcd_ts_state_diverged: steady(0),
  etcd_ts_state_differing_peers: steady(0),
  etcd_ts_etcd_differing_peers: steady(0),
  etcd_ts_etcd_comparison_overdue_seconds: steady(7200),
  etcd_ts_state_repairing: steady(0),
  etcd_ts_backup_failures_total: steady(0),
  etcd_ts_backup_unsaved_seconds: steady(5),
  // Always just under two intervals of 90 minutes old.
  etcd_ts_backup_snapshot_timestamp_seconds: '-10700+60x300',
};

/** For each alert, what differs from a healthy member. An empty text removes a series. */
const FAULTS: Record<string, Record<string, string>> = {
  EtcdTsMemberDown: { up: steady(0), 'up,pod="other"': steady(1) },
  EtcdTsClusterDown: { up: '' },
  EtcdTsNoLeader: { etcd_server_has_leader: steady(0) },
  EtcdTsFrequentElections: { etcd_server_leader_changes_seen_total: RISING },
  EtcdTsQuotaNearlyFull: { etcd_mvcc_db_total_size_in_bytes: steady(95) },
  EtcdTsBackupLagging: { etcd_ts_backup_unsaved_seconds: steady(400) },
  EtcdTsBackupNotRunning: { etcd_ts_backup_unsaved_seconds: '' },
  EtcdTsBackupSnapshotOld: { etcd_ts_backup_snapshot_timestamp_seconds: '-10900+60x300' },
  EtcdTsBackupFailed: { etcd_ts_backup_failures_total: RISING },
  EtcdTsScrubFailed: { 'etcd_ts_scrub_passes_total,result="failed"': steady(1) },
  EtcdTsMemberOutvoted: { etcd_ts_state_diverged: steady(1) },
  EtcdTsMembersDiffer: { etcd_ts_state_differing_peers: steady(1) },
  EtcdTsDiffersFromEtcd: { etcd_ts_etcd_differing_peers: steady(1) },
  EtcdTsComparisonStopped: { etcd_ts_etcd_comparison_overdue_seconds: steady(11_000) },
  EtcdTsMemberDiverged: { etcd_ts_state_repairing: steady(1) },
  EtcdTsInternalError: { etcd_ts_contained_errors_total: RISING },
  EtcdTsMemberRepaired: { etcd_ts_state_repairs_total: RISING },
  EtcdTsNoSpareVoter: { etcd_ts_spare_voters: steady(0) },
  EtcdTsLearnerLagging: { etcd_ts_learner_lag_seconds: steady(31) },
  EtcdTsMemberStalled: { 'etcd_ts_health_condition,condition="stall"': steady(1) },
  EtcdTsMemberRedirecting: { 'etcd_ts_health_condition,condition="redirect"': steady(1) },
  EtcdTsMemberAbsent: { etcd_ts_member_absent_seconds: steady(400) },
  EtcdTsDiskSlow: { etcd_ts_disk_slow: steady(1) },
  EtcdTsRollbackNearQuota: { etcd_ts_rollback_db_size_bytes: steady(85) },
  EtcdTsKeyIndexLarge: { 'etcd_ts_memory_used_bytes,consumer="key_index"': steady(50) },
  EtcdTsEventLoopLagging: { nodejs_eventloop_lag_p99_seconds: steady(1) },
  EtcdTsClientsRateLimited: { etcd_ts_limit_refusals_total: RISING },
  EtcdTsPrefixQuotaNearlyFull: { 'etcd_ts_limit_used,measure="max-bytes"': steady(80) },
  EtcdTsCertificateExpiring: { etcd_ts_certificate_expiry_timestamp_seconds: steady(30 * 86_400) },
  EtcdTsReloadFailed: { 'etcd_ts_reloads_total,result="failed"': RISING },
  EtcdTsRestartNeeded: { etcd_ts_settings_needing_restart: steady(1) },
};

function seriesOf(scope: string, changes: Record<string, string>) {
  return Object.entries({ ...HEALTHY, ...changes })
    .filter(([, values]) => values !== '')
    .map(([key, values]) => {
      const [name, ...labels] = key.split(',');
      return { series: `${name}{${[scope, ...labels].join()}}`, values };
    });
}

/** With these series, exactly these alerts must fire. */
function caseOf(series: readonly object[], alerts: readonly string[]) {
  const expr = 'count by (alertname, job, namespace) (ALERTS{alertstate="firing"})';
  const samples = alerts.map((alert) => ({ labels: `{alertname="${alert}",${OWN}}`, value: 1 }));
  return {
    interval: '1m',
    input_series: series,
    promql_expr_test: [{ expr, eval_time: '65m', exp_samples: samples }],
  };
}

it("each alert fires for its fault alone, with the release's namespace and job", {
  skip,
}, async (t) => {
  const folder = temporaryFolder();
  t.after(() => rmSync(folder, { recursive: true }));
  const values =
    'monitoring.serviceMonitor=true,monitoring.rules=true,backup.interval=1h30m,tls.source=none';
  const rendered = await run('helm', [
    'template',
    'etcd',
    CHART,
    '--namespace=store',
    `--set=${values}`,
  ]);
  assert.equal(rendered.code, 0, rendered.stderr);
  const document = rendered.stdout.split(/^---$/m).find((one) => one.includes('PrometheusRule'));
  const { spec } = parse(document ?? '') as { spec: { groups: { rules: { alert: string }[] }[] } };
  assert.deepEqual(
    spec.groups.flatMap(({ rules }) => rules.map(({ alert }) => alert)),
    Object.keys(FAULTS),
  );
  const allFaults = Object.assign({}, ...Object.values(FAULTS)) as Record<string, string>;
  const otherRelease = seriesOf('job="etcd-headless",namespace="other"', allFaults);
  const spareOf = (voters: number, spare: number) =>
    seriesOf(OWN, { etcd_ts_voters: steady(voters), etcd_ts_spare_voters: steady(spare) });
  const shortLived = (warningHours: number) =>
    seriesOf(OWN, {
      etcd_ts_certificate_expiry_timestamp_seconds: steady((warningHours + 8) * 3600),
      etcd_ts_certificate_warning_timestamp_seconds: steady(warningHours * 3600),
    });
  const tests = [
    caseOf(spareOf(1, 0), []),
    caseOf(spareOf(2, 0), []),
    caseOf(spareOf(5, -1), ['EtcdTsNoSpareVoter']),
    caseOf(shortLived(16), []),
    caseOf(shortLived(0), ['EtcdTsCertificateExpiring']),
    caseOf([...seriesOf(OWN, {}), ...otherRelease], []),
    ...Object.entries(FAULTS).map(([alert, fault]) => caseOf(seriesOf(OWN, fault), [alert])),
  ];
  writeFileSync(join(folder, 'rules.json'), JSON.stringify(spec));
  writeFileSync(join(folder, 'tests.json'), JSON.stringify({ rule_files: ['rules.json'], tests }));
  // promtool computes for a long time, and shares the CPUs with the chart's test.
  const args = ['test', 'rules', join(folder, 'tests.json')];
  const { code, stdout, stderr } = await run('promtool', args, { timeoutMs: 180_000 });
  assert.equal(code, 0, stdout + stderr);
});
