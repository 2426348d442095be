/** The expected responses match etcd 3.5.30 byte for byte; 3.6 adds `storage` to /version. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { HealthMeters } from '../../../../src/member/meters/health-meters.ts';
import { type AlarmMember, AlarmType } from '../../../../src/pb/index.ts';
import { httpHandler } from '../../../../src/server/http/client-http.ts';
import { HttpAccess } from '../../../../src/server/http/http-access.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { LEADER_VIEW } from '../../../support/server/raft-view.ts';
import { type HttpAnswer, ServedHttp } from '../../../support/server/served-http.ts';

const state = {
  hasLeader: true,
  alarms: [] as AlarmMember[],
  failure: undefined as string | undefined,
  reads: [] as boolean[],
  meters: new HealthMeters(),
  logger: new RecordingLogger(),
  clusterVersion: '3.7.0' as string | undefined,
  storageVersion: '3.7.0' as string | undefined,
};

const handler = httpHandler({
  health: {
    get hasLeader() {
      return state.hasLeader;
    },
    get alarms() {
      return state.alarms;
    },
    isLearner: false,
    meters: state.meters,
    logger: state.logger,
    read: (serializable, done) => {
      state.reads.push(serializable);
      done(state.failure);
    },
  },
  version: state,
  access: new HttpAccess({ corsOrigins: [], hostWhitelist: [] }, () => ({ isEnabled: false })),
  gateway: undefined,
  debug: { raft: LEADER_VIEW, profiler: undefined, calls: undefined },
  metrics: { text: () => Promise.resolve('up 1\n') },
});

let served: ServedHttp;
const ask = (path: string, method?: string): Promise<HttpAnswer> => served.ask(path, method);

const NO_SPACE = { memberID: 1n, alarm: AlarmType.NOSPACE };
const CORRUPT = { memberID: 1n, alarm: AlarmType.CORRUPT };

describe('http handler', () => {
  before(async () => {
    served = await ServedHttp.open(handler);
  });
  after(() => {
    served.close();
  });

  it('GATEWAY-I1: GET /health: healthy -> 200, without a trailing newline', async () => {
    const { status, headers, body } = await ask('/health');
    assert.deepEqual([status, body], [200, '{"health":"true","reason":""}']);
    assert.equal(headers['content-type'], 'text/plain; charset=utf-8');
    assert.equal(headers['content-length'], '29');
    assert.equal(headers['access-control-allow-origin'], '*');
    assert.equal(headers['access-control-allow-methods'], 'POST, GET, OPTIONS, PUT, DELETE');
    assert.equal(headers['access-control-allow-headers'], 'accept, content-type, authorization');
  });

  const UNHEALTHY: [string, string, Partial<typeof state>, string][] = [
    ['an alarm', '/health', { alarms: [NO_SPACE], hasLeader: false }, 'ALARM NOSPACE'],
    [
      'one of two alarms excluded',
      '/health?exclude=NOSPACE',
      { alarms: [NO_SPACE, CORRUPT] },
      'ALARM CORRUPT',
    ],
    [
      'an alarm of a later version',
      '/health',
      { alarms: [{ memberID: 1n, alarm: 7 } as never] },
      'ALARM UNKNOWN',
    ],
    ['no leader', '/health', { hasLeader: false }, 'RAFT NO LEADER'],
    [
      'a failing read',
      '/health',
      { failure: 'etcdserver: request timed out' },
      'RANGE ERROR:etcdserver: request timed out',
    ],
  ];
  for (const [name, path, change, reason] of UNHEALTHY) {
    it(`GATEWAY-I1: GET ${path}: ${name} -> 503 with the reason and a newline`, async () => {
      const old = { ...state };
      Object.assign(state, change);
      const { status, headers, body } = await ask(path);
      Object.assign(state, old);
      assert.deepEqual([status, body], [503, `{"health":"false","reason":"${reason}"}\n`]);
      assert.equal(headers['x-content-type-options'], 'nosniff');
      assert.deepEqual(state.logger.lines.at(-1), {
        level: 'warn',
        message: '/health error',
        fields: { output: body.trimEnd(), 'status-code': 503 },
      });
    });
  }

  it('GET /health: all alarms excluded, or serializable without a leader -> healthy', async () => {
    Object.assign(state, { alarms: [NO_SPACE, CORRUPT], hasLeader: false, reads: [] });
    const { status } = await ask('/health?exclude=NOSPACE&exclude=CORRUPT&serializable=true');
    Object.assign(state, { alarms: [], hasLeader: true });
    assert.equal(status, 200);
    assert.deepEqual(state.reads, [true]);
  });

  it('GET /metrics is served, and /health successes and failures are counted', async () => {
    const { successes, failures } = state.meters;
    await ask('/health');
    await ask('/health');
    state.failure = 'no';
    await ask('/health');
    state.failure = undefined;
    assert.equal(state.meters.successes - successes, 2);
    assert.equal(state.meters.failures - failures, 1);
    const { status, body } = await ask('/metrics');
    assert.deepEqual([status, body], [200, 'up 1\n']);
  });

  it('GATEWAY-I2: GET /version -> the server, cluster and storage versions', async () => {
    const { headers, body } = await ask('/version');
    assert.equal(body, '{"etcdserver":"3.7.5","etcdcluster":"3.7.0","storage":"3.7.0"}');
    assert.equal(headers['content-type'], 'application/json');
    Object.assign(state, { clusterVersion: undefined, storageVersion: undefined });
    const early = await ask('/version');
    Object.assign(state, { clusterVersion: '3.7.0', storageVersion: '3.7.0' });
    assert.equal(
      early.body,
      '{"etcdserver":"3.7.5","etcdcluster":"not_decided","storage":"unknown"}',
    );
  });

  for (const path of ['/health', '/livez', '/readyz/non_learner', '/version']) {
    it(`POST ${path} -> 405 with Allow: GET`, async () => {
      const { status, headers, body } = await ask(path, 'POST');
      assert.deepEqual([status, headers.allow, body], [405, 'GET', 'Method Not Allowed\n']);
    });
  }

  it('OPTIONS -> an empty body; an unknown path -> 404', async () => {
    assert.deepEqual((await ask('/health', 'OPTIONS')).body, '');
    const { status, body } = await ask('/nope');
    assert.deepEqual([status, body], [404, '404 page not found\n']);
  });

  it('a malformed URL -> 400', async () => {
    assert.equal((await ask('/%zz')).status, 400);
  });

  it('a path with a double slash -> redirect with CORS headers', async () => {
    const { status, headers } = await ask('//version');
    assert.deepEqual([status, headers.location], [301, '/version']);
    assert.equal(headers['access-control-allow-origin'], '*');
    assert.equal((await ask('//version', 'OPTIONS')).status, 200);
  });
});
