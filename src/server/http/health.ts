/** `/health`: checks alarms, then the leader, then a read, in etcd's order and with its texts. */

import type { ServerResponse } from 'node:http';
import type { Logger } from '../../base/ports/logger.ts';
import { measuredRange } from '../../member/api/kv.ts';
import { rpcFailure, unexpectedFailure } from '../../member/api/rpc-errors.ts';
import type { HealthMeters } from '../../member/meters/health-meters.ts';
import { activeConditions, type HealthConditions } from '../../member/runtime/health/conditions.ts';
import type { MemberView } from '../../member/runtime/member-view.ts';
import { MvccError } from '../../mvcc/index.ts';
import { type AlarmMember, AlarmType, RangeRequest } from '../../pb/index.ts';
import { sendText } from './responses.ts';
import type { Exchange } from './routes.ts';

/** The member state that `/health`, `/livez` and `/readyz` check. */
export interface HealthProbe {
  readonly hasLeader: boolean;
  readonly isLearner: boolean;
  readonly alarms: readonly AlarmMember[];
  readonly conditions?: Readonly<HealthConditions>;
  /** The client port is not served yet. */
  readonly isStarting?: boolean;
  readonly meters: HealthMeters;
  /** Logs every unhealthy response. */
  readonly logger: Logger;
  /** Reads one key. `done` gets the text of the error that a client would get, or undefined. */
  read(serializable: boolean, done: (failure: string | undefined) => void): void;
}

/** Reads the smallest possible key. Only success matters, not the result. */
const PROBE = RangeRequest.create({ key: Uint8Array.of(0), limit: 1, keysOnly: true });

/** Creates the health probe of a local member. */
export function memberHealth(
  member: MemberView,
  logger: Logger,
  isStarting = () => false,
): HealthProbe {
  return {
    get isStarting() {
      return isStarting();
    },
    get hasLeader() {
      return member.raft.leader !== 0n;
    },
    get isLearner() {
      return member.cluster.isLearner;
    },
    get alarms() {
      return member.alarms.list(AlarmType.NONE);
    },
    conditions: member.conditions,
    meters: member.meters.health,
    logger,
    read(serializable, done) {
      const run = (): void => {
        Promise.resolve(measuredRange(PROBE, member))
          .then((result) =>
            done(result instanceof MvccError ? rpcFailure(result).message : undefined),
          )
          .catch((error: unknown) => done(unexpectedFailure(error, member).message));
      };
      if (serializable) run();
      else member.linearizable({ run, fail: (error) => done(rpcFailure(error).message) });
    },
  };
}

/** Handles `/health`. */
export function serveHealth({ query, response }: Exchange, probe: HealthProbe): void {
  const serializable = query.get('serializable') === 'true';
  const reason =
    alarmReason(probe.alarms, new Set(query.getAll('exclude'))) ??
    (serializable
      ? undefined
      : activeConditions(probe.conditions ?? {}, ({ health }) => health === 'fails')[0]?.text) ??
    (serializable || probe.hasLeader ? undefined : 'RAFT NO LEADER');
  if (reason !== undefined) {
    sendUnhealthy(response, probe, reason);
    return;
  }
  probe.read(serializable, (failure) => {
    if (failure !== undefined) sendUnhealthy(response, probe, `RANGE ERROR:${failure}`);
    else sendHealthy(response, probe);
  });
}

function alarmReason(
  alarms: readonly AlarmMember[],
  excluded: ReadonlySet<string>,
): string | undefined {
  const names = alarms.map((alarm) => alarmName(alarm.alarm)).filter((name) => !excluded.has(name));
  return names[0] === undefined ? undefined : `ALARM ${names[0]}`;
}

function alarmName(type: AlarmType): string {
  switch (type) {
    case AlarmType.NOSPACE:
      return 'NOSPACE';
    case AlarmType.CORRUPT:
      return 'CORRUPT';
    default:
      return 'UNKNOWN';
  }
}

function sendHealthy(response: ServerResponse, { meters, conditions = {} }: HealthProbe): void {
  meters.successes++;
  const body = healthJson(
    'true',
    activeConditions(conditions)
      .map(({ text }) => text)
      .join('; '),
  );
  response.setHeader('Content-Type', 'text/plain; charset=utf-8');
  response.setHeader('Content-Length', Buffer.byteLength(body));
  response.end(body);
}

function sendUnhealthy(response: ServerResponse, probe: HealthProbe, reason: string): void {
  const output = healthJson('false', reason);
  probe.meters.failures++;
  probe.logger.warn('/health error', { output, 'status-code': 503 });
  sendText(response, 503, `${output}\n`);
}

function healthJson(health: 'true' | 'false', reason: string): string {
  return JSON.stringify({ health, reason });
}
