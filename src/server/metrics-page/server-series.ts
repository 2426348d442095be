/** Metrics of a member's role, proposals, reads and alarms: `etcd_server_*`. */

import { alarmName } from '../../member/api/maintenance.ts';
import { hexId } from '../../member/cluster/member.ts';
import { minorText } from '../../member/cluster/versions.ts';
import type { GatedFeature } from '../../member/config/feature-gates.ts';
import type { HealthCheckCounts, HealthMeters } from '../../member/meters/health-meters.ts';
import type { LabelledHistogram } from '../../member/meters/labelled-histogram.ts';
import type { WatchMeters } from '../../member/meters/watch-meters.ts';
import { CONDITION_NAMES } from '../../member/runtime/health/conditions.ts';
import { TROUBLE_KINDS } from '../../member/runtime/health/self-check.ts';
import { PRIORITY_STATES } from '../../member/runtime/leadership/leader-priority.ts';
import type { Member } from '../../member/runtime/member.ts';
import { AlarmType } from '../../pb/index.ts';
import { buildFacts } from '../platform/build-facts.ts';
import {
  counter,
  gauge,
  type HistogramSeries,
  histogram,
  infoGauge,
  type NumberSeries,
  type Sample,
  type SeriesGroup,
} from './series.ts';

/** The parts of a member that these series read. */
export type ServerFacts = Pick<
  Member,
  | 'raft'
  | 'cluster'
  | 'alarms'
  | 'quota'
  | 'meters'
  | 'writes'
  | 'redirection'
  | 'leaderPriority'
  | 'verdict'
  | 'etcdComparison'
  | 'health'
  | 'conditions'
>;

export function serverSeries(member: ServerFacts): SeriesGroup {
  const { meters } = member;
  return {
    series: [
      ...identitySeries(member),
      ...leaderSeries(member),
      ...conditionSeries(member),
      ...prioritySeries(member),
      ...redirectionSeries(member),
      ...divergenceSeries(member),
      ...comparisonSeries(member),
      ...promotionSeries(member),
      ...proposalSeries(member),
      gauge(
        'etcd_server_quota_backend_bytes',
        'Current backend storage quota size in bytes.',
        () => member.quota.bytes,
      ),
      gauge(
        'etcd_server_snapshot_apply_in_progress_total',
        '1 if the server is applying the incoming snapshot. 0 if none.',
        () => Number(meters.isInstalling),
      ),
      ...healthSeries(meters.health),
      durations(
        'etcd_server_apply_duration_seconds',
        'The latency distributions of v2 apply called by backend.',
        () => meters.applies.durations(),
      ),
      durations(
        'etcd_server_range_duration_seconds',
        'The latency distributions of txn.Range',
        () => meters.ranges.durations(),
      ),
      durations(
        'etcd_server_request_duration_seconds',
        'Response latency distribution in seconds for each type.',
        () => meters.requests.durations(),
      ),
      ...sendLoopSeries(meters.watches),
      alarmSeries(member),
    ],
  };
}

function identitySeries(member: ServerFacts): NumberSeries[] {
  const facts = buildFacts();
  return [
    infoGauge(
      'etcd_server_id',
      "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
      ['server_id', () => hexId(member.cluster.localId)],
    ),
    infoGauge(
      'etcd_server_version',
      "Which version is running. 1 for 'server_version' label with current version.",
      ['server_version', () => facts.etcdVersion],
    ),
    infoGauge(
      'etcd_server_go_version',
      "Which Go version server is running with. 1 for 'server_go_version' label with current version.",
      ['server_go_version', () => facts.goVersion],
    ),
    infoGauge(
      'etcd_cluster_version',
      "Which version is running. 1 for 'cluster_version' label with current cluster version",
      [
        'cluster_version',
        () =>
          member.cluster.version === undefined ? undefined : minorText(member.cluster.version),
      ],
    ),
  ];
}

function leaderSeries(member: ServerFacts): NumberSeries[] {
  const { raft } = member;
  return [
    hasLeaderSeries(() => raft.leader !== 0n),
    gauge(
      'etcd_server_is_leader',
      'Whether or not this member is a leader. 1 if is, 0 otherwise.',
      () => Number(raft.isLeader),
    ),
    gauge(
      'etcd_server_is_learner',
      'Whether or not this member is a learner. 1 if is, 0 otherwise.',
      () => Number(member.cluster.isLearner),
    ),
    counter(
      'etcd_server_leader_changes_seen_total',
      'The number of leader changes seen.',
      () => raft.leaderChanges,
    ),
    counter(
      'etcd_server_heartbeat_send_failures_total',
      'The total number of leader heartbeat send failures (likely overloaded from slow disk).',
      () => raft.lateHeartbeats,
    ),
  ];
}

function conditionSeries(facts: ServerFacts): NumberSeries[] {
  const { health, conditions } = facts;
  return [
    gauge(
      'etcd_ts_voters',
      'The number of voting members in the cluster.',
      () => facts.cluster.members.filter(({ isLearner }) => !isLearner).length,
    ),
    gauge(
      'etcd_ts_spare_voters',
      'How many more voters the cluster can lose, judged by what they have synced. Negative without a quorum.',
      () => health.spareVoters,
    ),
    {
      type: 'gauge',
      name: 'etcd_ts_learner_lag_seconds',
      help: 'On a learner, the time since it was last known to have all committed writes on its disk.',
      read: () =>
        health.learnerLagMs === undefined
          ? []
          : [{ labels: {}, value: health.learnerLagMs / 1000 }],
    },
    {
      type: 'gauge',
      name: 'etcd_ts_health_condition',
      help: '1 while this member has the named problem, otherwise 0.',
      read: () =>
        CONDITION_NAMES.map((condition) => ({
          labels: { condition },
          value: Number(conditions[condition] !== undefined),
        })),
    },
  ];
}

function prioritySeries({ leaderPriority }: ServerFacts): NumberSeries[] {
  return [
    gauge(
      'etcd_ts_leader_priority',
      "This member's --leader-priority.",
      () => leaderPriority.priority,
    ),
    {
      type: 'gauge',
      name: 'etcd_ts_leader_priority_state',
      help: '1 for the current state, otherwise 0. In held, backoff and waiting, this member leads although a voter has a higher priority.',
      read: () =>
        PRIORITY_STATES.map((state) => ({
          labels: { state },
          value: Number(leaderPriority.state === state),
        })),
    },
    {
      type: 'counter',
      name: 'etcd_ts_leader_priority_transfers_total',
      help: 'Leadership transfers from this member to a voter with a higher priority.',
      read: () =>
        Object.entries(leaderPriority.transfers).map(([result, value]) => ({
          labels: { result },
          value,
        })),
    },
  ];
}

function redirectionSeries({ redirection }: ServerFacts): NumberSeries[] {
  return [
    {
      type: 'gauge',
      name: 'etcd_ts_redirecting',
      help: '1 while this member sends its clients to other members for this reason, otherwise 0.',
      read: () =>
        TROUBLE_KINDS.map((reason) => ({
          labels: { reason },
          value: Number(redirection.cause?.trouble === reason),
        })),
    },
    counter(
      'etcd_ts_redirected_calls_total',
      'Total number of calls and streams that were sent to other members.',
      () => redirection.redirectedCalls,
    ),
  ];
}

function divergenceSeries({ verdict }: ServerFacts): NumberSeries[] {
  return [
    gauge(
      'etcd_ts_state_diverged',
      '1 while this member rejects clients because its state differs from that of a quorum, otherwise 0.',
      () => Number(verdict.isDiverged),
    ),
    gauge(
      'etcd_ts_state_differing_peers',
      "The number of other members whose state differed from this member's when it was last compared.",
      () => verdict.differing.size,
    ),
  ];
}

function comparisonSeries({ etcdComparison }: ServerFacts): NumberSeries[] {
  const { counts, differing } = etcdComparison;
  return [
    gauge(
      'etcd_ts_etcd_differing_peers',
      "The number of etcd members whose data differed from this member's when it was last compared.",
      () => differing.size,
    ),
    {
      type: 'counter',
      name: 'etcd_ts_etcd_comparisons_total',
      help: "The number of comparisons of this member's data with that of an etcd member.",
      read: () =>
        (['equal', 'different'] as const).map((result) => ({
          labels: { result },
          value: counts[result],
        })),
    },
    gauge(
      'etcd_ts_etcd_comparison_timestamp_seconds',
      'The time of the last comparison with an etcd member; 0 if there has been none.',
      () => (counts.last?.timeMs ?? 0) / 1000,
    ),
    gauge(
      'etcd_ts_etcd_comparison_overdue_seconds',
      'The time since the first write after the last comparison with an etcd member; 0 if no member runs etcd.',
      () => etcdComparison.overdueMs / 1000,
    ),
  ];
}

function promotionSeries({ meters }: ServerFacts): NumberSeries[] {
  const { promotions } = meters;
  return [
    counter(
      'etcd_server_learner_promote_successes',
      'The total number of successful learner promotions while this member is leader.',
      () => promotions.successes,
    ),
    {
      type: 'counter',
      name: 'etcd_server_learner_promote_failures',
      help: 'The total number of failed learner promotions (likely learner not ready) while this member is leader.',
      read: () =>
        [...promotions.failures].map(([code, value]) => ({
          labels: { Reason: PROMOTION_FAILURES[code] ?? code },
          value,
        })),
    },
  ];
}

/** Values of the `Reason` label: etcd's internal error messages, not those that clients get. */
const PROMOTION_FAILURES: Readonly<Record<string, string>> = {
  MEMBERSHIP_ID_NOT_FOUND: 'membership: ID not found',
  MEMBERSHIP_ID_REMOVED: 'membership: ID removed',
  MEMBERSHIP_NOT_LEARNER: 'membership: can only promote a learner member',
  SERVER_LEARNER_NOT_READY:
    'etcdserver: can only promote a learner member which is in sync with leader',
  SERVER_NOT_ENOUGH_STARTED:
    'etcdserver: re-configuration failed due to not enough started members',
  SERVER_TIMEOUT: 'etcdserver: request timed out',
  SERVER_TIMEOUT_LEADER_FAILED:
    'etcdserver: request timed out, possibly due to previous leader failure',
  SERVER_TIMEOUT_CONNECTION_LOST: 'etcdserver: request timed out, possibly due to connection lost',
  SERVER_TIMEOUT_WAIT_APPLIED:
    'etcdserver: request timed out, waiting for the applied index took too long',
  SERVER_NEVER_TAKEN: 'context deadline exceeded',
  SERVER_STOPPED: 'etcdserver: server stopped',
};

/** The series for the features that `--feature-gates` turns on and off. */
export function featureSeries(features: readonly GatedFeature[]): NumberSeries {
  return {
    type: 'gauge',
    name: 'etcd_server_feature_enabled',
    help: 'Whether or not a feature is enabled. 1 is enabled, 0 is not.',
    read: () =>
      features.map(({ name, stage, isEnabled }) => ({
        labels: { name, stage: stage.toUpperCase() },
        value: Number(isEnabled),
      })),
  };
}

function healthSeries(health: HealthMeters): NumberSeries[] {
  return [
    counter(
      'etcd_server_health_success',
      'The total number of successful health checks',
      () => health.successes,
    ),
    counter(
      'etcd_server_health_failures',
      'The total number of failed health checks',
      () => health.failures,
    ),
    {
      type: 'gauge',
      name: 'etcd_server_healthcheck',
      help: 'The result of each kind of healthcheck.',
      read: () =>
        [...health.checks].map(({ name, type, holds }) => ({
          labels: { name, type },
          value: Number(holds),
        })),
    },
    {
      type: 'counter',
      name: 'etcd_server_healthchecks_total',
      help: 'The total number of each kind of healthcheck.',
      read: () => [...health.checks].flatMap(checkSamples),
    },
  ];
}

/**
 * The results of one check. A status that has not occurred is left out, as etcd's client library
 * does.
 */
function checkSamples({ name, type, successes, failures }: HealthCheckCounts): Sample[] {
  return [
    { labels: { name, status: 'error', type }, value: failures },
    { labels: { name, status: 'success', type }, value: successes },
  ].filter(({ value }) => value > 0);
}

function proposalSeries(member: ServerFacts): NumberSeries[] {
  const { raft, meters } = member;
  return [
    gauge(
      'etcd_server_proposals_committed_total',
      'The total number of consensus proposals committed.',
      () => raft.committedIndex,
    ),
    gauge(
      'etcd_server_proposals_applied_total',
      'The total number of consensus proposals applied.',
      () => raft.appliedIndex,
    ),
    gauge(
      'etcd_server_proposals_pending',
      'The current number of pending proposals to commit.',
      () => member.writes.pending,
    ),
    counter(
      'etcd_server_proposals_failed_total',
      'The total number of failed proposals seen.',
      () => meters.failedProposals,
    ),
    counter(
      'etcd_server_slow_apply_total',
      'The total number of slow apply requests (likely overloaded from slow disk).',
      () => meters.applies.slow + meters.ranges.slow,
    ),
    counter(
      'etcd_server_slow_read_indexes_total',
      "The total number of pending read indexes not in sync with leader's or timed out read index requests.",
      () => raft.readIndexes.slowRounds,
    ),
    counter(
      'etcd_server_read_indexes_failed_total',
      'The total number of failed read indexes seen.',
      () => raft.readIndexes.failedRounds,
    ),
  ];
}

function sendLoopSeries(watches: WatchMeters): HistogramSeries[] {
  const name = 'etcd_debugging_server_watch_send_loop';
  return [
    histogram(
      `${name}_watch_stream_duration_seconds`,
      'The total duration in seconds of running through the send loop watch stream response all events.',
      watches.responsesS,
    ),
    histogram(
      `${name}_watch_stream_duration_per_event_seconds`,
      'The average duration in seconds of running through the send loop watch stream response, per event.',
      watches.eventsS,
    ),
    histogram(
      `${name}_control_stream_duration_seconds`,
      'The total duration in seconds of running through the send loop control stream response.',
      watches.controlResponsesS,
    ),
    histogram(
      `${name}_progress_duration_seconds`,
      'The total duration in seconds of running through the progress loop control stream response.',
      watches.progressS,
    ),
  ];
}

function alarmSeries(member: ServerFacts): NumberSeries {
  return {
    type: 'gauge',
    name: 'etcd_debugging_server_alarms',
    help: "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for 'alarm_type' label with type of this alarm",
    read: () =>
      member.alarms.list(AlarmType.NONE).map(({ alarm, memberID }) => ({
        labels: { alarm_type: alarmName(alarm), server_id: hexId(memberID) },
        value: 1,
      })),
  };
}

function durations(name: string, help: string, read: () => LabelledHistogram[]): HistogramSeries {
  return { type: 'histogram', name, help, read };
}

export function hasLeaderSeries(hasLeader: () => boolean): NumberSeries {
  return gauge(
    'etcd_server_has_leader',
    'Whether or not a leader exists. 1 is existence, 0 is not.',
    () => Number(hasLeader()),
  );
}
