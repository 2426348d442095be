/** `/livez` and `/readyz`: named checks. If one fails, the response lists all, as in etcd. */

import type { Condition } from '../../member/runtime/health/conditions.ts';
import { AlarmType } from '../../pb/index.ts';
import type { HealthProbe } from './health.ts';
import { sendText } from './responses.ts';
import type { Exchange } from './routes.ts';

export type CheckName =
  | 'data_corruption'
  | 'serializable_read'
  | 'linearizable_read'
  | 'non_learner'
  | 'started'
  | Condition;

/** The liveness and readiness checks. */
export const CHECKS = {
  livez: ['serializable_read'],
  readyz: ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'],
} as const satisfies Readonly<Record<string, readonly CheckName[]>>;

export interface CheckGroup {
  readonly type: keyof typeof CHECKS;
  readonly names: readonly CheckName[];
}

/** Runs the checks in sequence. Responds 200 if all pass, else 503 with one line per check. */
export function serveChecks(group: CheckGroup, exchange: Exchange, probe: HealthProbe): void {
  const { response, path, query } = exchange;
  void runChecks(group, probe).then(({ isHealthy, lines }) => {
    if (isHealthy) {
      sendText(response, 200, `${query.has('verbose') ? lines : ''}ok\n`);
      return;
    }
    probe.logger.error('Health check error', { path, reason: lines, 'status-code': 503 });
    // Go's `http.Error` appends a newline, so an empty line follows the last check.
    sendText(response, 503, `${lines}\n`);
  });
}

interface CheckResults {
  readonly isHealthy: boolean;
  /** A line for each check, `[+]name ok` or `[-]name failed: reason`. */
  readonly lines: string;
}

async function runChecks({ type, names }: CheckGroup, probe: HealthProbe): Promise<CheckResults> {
  let isHealthy = true;
  let lines = '';
  const isStalled = names.includes('stall');
  for (const name of names) {
    // etcd has no `started` check. Omit it if another check failed, to match etcd's response.
    if (name === 'started' && !isHealthy) continue;
    // The read would wait for the disk until it times out.
    if (name === 'linearizable_read' && isStalled) continue;
    // A member that redirects knows that the read would time out.
    const isKnown = name === 'linearizable_read' && names.includes('redirect');
    const failure = await runCheck(isKnown ? 'redirect' : name, probe);
    probe.meters.checked({ type, name }, failure === undefined);
    if (failure !== undefined) isHealthy = false;
    lines += failure === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${failure}\n`;
  }
  return { isHealthy, lines };
}

async function runCheck(name: CheckName, probe: HealthProbe): Promise<string | undefined> {
  switch (name) {
    case 'data_corruption': {
      const isCorrupt = probe.alarms.some(({ alarm }) => alarm === AlarmType.CORRUPT);
      return isCorrupt ? 'alarm activated: CORRUPT' : undefined;
    }
    case 'serializable_read':
      return new Promise((done) => probe.read(true, done));
    case 'linearizable_read':
      return new Promise((done) => probe.read(false, done));
    case 'started':
      return probe.isStarting === true ? 'the client port is not served yet' : undefined;
    case 'non_learner':
      return probe.isLearner ? 'not supported for learner' : undefined;
    default:
      return probe.conditions?.[name];
  }
}
