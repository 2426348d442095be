/** The expected responses match etcd 3.5.30 byte for byte. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { HealthMeters } from '../../../../src/member/meters/health-meters.ts';
import { type AlarmMember, AlarmType } from '../../../../src/pb/index.ts';
import type { HealthProbe } from '../../../../src/server/http/health.ts';
import { monitoringHandler } from '../../../../src/server/http/monitoring-routes.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { ServedHttp } from '../../../support/server/served-http.ts';

interface State {
  isLearner: boolean;
  alarms: AlarmMember[];
  /** The failures of a linearizable read and of a serializable one. */
  failures: [string | undefined, string | undefined];
}

const HEALTHY_STATE: State = { isLearner: false, alarms: [], failures: [undefined, undefined] };

describe('/livez and /readyz', () => {
  let state = HEALTHY_STATE;
  const meters = new HealthMeters();
  const logger = new RecordingLogger();
  const health: HealthProbe = {
    hasLeader: true,
    get isLearner() {
      return state.isLearner;
    },
    get alarms() {
      return state.alarms;
    },
    meters,
    logger,
    read: (serializable, done) => void setImmediate(done, state.failures[Number(serializable)]),
  };
  let served: ServedHttp;

  before(async () => {
    const metrics = { text: () => Promise.resolve('up 1\n') };
    served = await ServedHttp.open(monitoringHandler({ health, metrics }));
  });
  beforeEach(() => {
    state = HEALTHY_STATE;
  });
  after(() => served.close());

  const ALL = ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'];
  const listed = (names: readonly string[]): string =>
    names.map((name) => `[+]${name} ok\n`).join('');

  const HEALTHY: [path: string, body: string][] = [
    ['/livez', 'ok\n'],
    ['/livez?verbose', '[+]serializable_read ok\nok\n'],
    ['/livez/serializable_read', 'ok\n'],
    ['/readyz', 'ok\n'],
    ['/readyz?verbose=false', `${listed(ALL)}ok\n`],
    [
      '/readyz?verbose&exclude=non_learner&exclude=nobody&exclude=',
      `${listed(ALL.slice(0, 3))}ok\n`,
    ],
    [`/readyz?verbose&exclude=${ALL.join('&exclude=')}`, 'ok\n'],
    ['/readyz/linearizable_read?verbose', '[+]linearizable_read ok\nok\n'],
    ['/readyz/non_learner?verbose&exclude=non_learner', '[+]non_learner ok\nok\n'],
  ];
  for (const [path, body] of HEALTHY) {
    it(`GATEWAY-I3: GET ${path}: healthy -> 200 and ${JSON.stringify(body)}`, async () => {
      const response = await served.ask(path);
      assert.deepEqual([response.status, response.body], [200, body]);
      assert.equal(response.headers['content-type'], 'text/plain; charset=utf-8');
      assert.equal(response.headers['x-content-type-options'], 'nosniff');
    });
  }

  const CORRUPT = [{ memberID: 1n, alarm: AlarmType.CORRUPT }];
  const NO_SPACE = [{ memberID: 1n, alarm: AlarmType.NOSPACE }];
  const TIMED_OUT = 'etcdserver: request timed out';
  const UNHEALTHY: [change: Partial<State>, failed: string, reason: string][] = [
    [{ alarms: [...NO_SPACE, ...CORRUPT] }, 'data_corruption', 'alarm activated: CORRUPT'],
    [{ failures: [undefined, 'no'] }, 'serializable_read', 'no'],
    [{ failures: [TIMED_OUT, undefined] }, 'linearizable_read', TIMED_OUT],
    [{ isLearner: true }, 'non_learner', 'not supported for learner'],
  ];
  for (const [change, failed, reason] of UNHEALTHY) {
    it(`GATEWAY-I3: GET /readyz: ${failed} fails -> 503 that lists every check`, async () => {
      state = { ...HEALTHY_STATE, ...change };
      const { status, body } = await served.ask('/readyz');
      const lines = listed(ALL).replace(`[+]${failed} ok`, `[-]${failed} failed: ${reason}`);
      assert.deepEqual([status, body], [503, `${lines}\n`]);
      assert.deepEqual(logger.lines.at(-1), {
        level: 'error',
        message: 'Health check error',
        fields: { path: '/readyz', reason: lines, 'status-code': 503 },
      });
      assert.equal((await served.ask(`/readyz?exclude=${failed}`)).status, 200);
      const alone = await served.ask(`/readyz/${failed}`);
      assert.deepEqual([alone.status, alone.body], [503, `[-]${failed} failed: ${reason}\n\n`]);
    });
  }

  it('/livez passes on a learner with a NOSPACE alarm and no leader', async () => {
    state = { isLearner: true, alarms: NO_SPACE, failures: [TIMED_OUT, undefined] };
    assert.equal((await served.ask('/livez')).status, 200);
  });

  it('check results are counted in metrics', async () => {
    const countsOf = () =>
      [...meters.checks].find(({ type, name }) => type === 'livez' && name === 'serializable_read');
    await served.ask('/livez');
    const { successes = 0, failures = 0 } = { ...countsOf() };
    state = { ...HEALTHY_STATE, failures: [undefined, 'no'] };
    await served.ask('/livez');
    const counts = countsOf();
    assert.deepEqual(
      [counts?.successes, counts?.failures, counts?.holds],
      [successes, failures + 1, false],
    );
  });

  it('the metrics port serves only monitoring paths, without CORS headers', async () => {
    for (const path of ['/version', '/livez/', '/livez/non_learner', '/readyz/nope', '/']) {
      assert.equal((await served.ask(path)).status, 404, path);
    }
    const { status, headers } = await served.ask('/health', 'OPTIONS');
    assert.deepEqual([status, headers['access-control-allow-origin']], [405, undefined]);
  });
});
