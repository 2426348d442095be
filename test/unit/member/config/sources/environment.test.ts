import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readArguments } from '../../../../../src/member/config/sources/arguments.ts';
import {
  environmentName,
  readEnvironment,
} from '../../../../../src/member/config/sources/environment.ts';
import { load } from '../../../../support/config-sources.ts';

describe('environment', () => {
  it('a variable sets its flag and is logged', async () => {
    const { config, notices } = await load({ env: { ETCD_HEARTBEAT_INTERVAL: '150', HOME: '/' } });
    assert.equal(config.heartbeatIntervalMs, 150);
    assert.deepEqual(notices[0], {
      level: 'info',
      message: 'recognized and used environment variable',
      fields: { 'variable-name': 'ETCD_HEARTBEAT_INTERVAL', 'variable-value': '150' },
    });
  });

  it('an empty variable sets nothing', () => {
    assert.deepEqual(readEnvironment({ ETCD_NAME: '' }, []), { assignments: [], notices: [] });
  });

  for (const value of ['x', '']) {
    it(`variable value ${JSON.stringify(value)} conflicts with its flag -> fatal`, async () => {
      await assert.rejects(load({ argv: ['--name', 'y'], env: { ETCD_NAME: value } }), {
        code: 'CONFIG_INVALID',
        message: /^conflicting environment variable is shadowed by .*: ETCD_NAME$/,
      });
    });
  }

  it("a flag overrides the systemd unit's default, but not another value", async () => {
    const withName = (name: string) =>
      load({ argv: ['--name', 'y'], env: { ETCD_NAME: name, UNIT_DEFAULT_ETCD_NAME: 'host' } });
    await assert.doesNotReject(withName('host'));
    await assert.rejects(withName('x'), { code: 'CONFIG_INVALID' });
  });

  it('an unknown variable -> a warning that omits its value', () => {
    const { assignments, notices } = readEnvironment({ ETCD_ROOT_PASSWORD: 'secret' }, []);
    assert.deepEqual(assignments, []);
    assert.deepEqual(notices, [
      {
        level: 'warn',
        message: 'unrecognized environment variable',
        fields: { 'environment-variable': 'ETCD_ROOT_PASSWORD' },
      },
    ]);
  });

  it('ETCD_VERSION only causes a warning, and none if it is false', async () => {
    const { notices } = await load({ env: { ETCD_VERSION: '3' } });
    assert.equal(notices[0]?.message, 'cannot set special environment variable');
    assert.deepEqual(readEnvironment({ ETCD_VERSION: 'false' }, []).notices, []);
  });

  const equal: readonly (readonly [string, string])[] = [
    ['--name=a', 'a'],
    ['--name=a', '"a"'],
    ['--listen-client-urls=http://b:1,http://a:1', 'http://a:1,http://b:1'],
    ['--wal-dir=', ''],
    ['--pre-vote=false', '0'],
  ];
  for (const [flag, value] of equal) {
    it(`${flag} and a variable with the same value, ${JSON.stringify(value)} -> a warning`, () => {
      const [, name = ''] = /^--([^=]+)/.exec(flag) ?? [];
      const variable = environmentName(name);
      const { assignments } = readArguments([flag]);
      const { notices, ...rest } = readEnvironment({ [variable]: value }, assignments);
      assert.deepEqual(rest, { assignments: [] });
      const message =
        `recognized environment variable ${variable}, but unused: ` +
        'shadowed by corresponding flag';
      assert.deepEqual(notices.at(-1), {
        level: 'warn',
        message,
        fields: { 'variable-name': variable },
      });
    });
  }

  it('quotes that Docker leaves around values -> removed, with one warning', async () => {
    const env = {
      ETCD_NAME: '"a"',
      ETCD_DATA_DIR: "'/b'",
      ETCD_DISCOVERY: '""',
      ETCD_WAL_DIR: '"',
      ETCD_INITIAL_CLUSTER_TOKEN: '"x',
    };
    const { config, notices } = await load({ env });
    assert.deepEqual(
      [config.name, config.dataDir, config.walDir, config.initialClusterToken],
      ['a', '/b', '"', '"x'],
    );
    assert.deepEqual(notices[0], {
      level: 'warn',
      message: 'removed the quotes around the values of these environment variables',
      fields: { variables: ['ETCD_NAME', 'ETCD_DATA_DIR', 'ETCD_DISCOVERY'] },
    });
  });

  // Errors as etcd 3.5.30 logs them.
  const bad: readonly (readonly [string, string, string])[] = [
    ['ETCD_HEARTBEAT_INTERVAL', 'abc', 'parse error'],
    ['ETCD_PRE_VOTE', 'maybe', 'parse error'],
    ['ETCD_MAX_CONCURRENT_STREAMS', 'abc', 'strconv.ParseUint: parsing "abc": invalid syntax'],
    ['ETCD_INITIAL_CLUSTER_STATE', 'foo', 'invalid value'],
    ['ETCD_LISTEN_CLIENT_URLS', 'foo', 'URL scheme must be http, https, unix, or unixs: foo'],
    ['ETCD_FEATURE_GATES', 'Foo=1', 'unrecognized feature gate: Foo'],
  ];
  for (const [variable, value, reason] of bad) {
    it(`${variable}=${value} -> ${reason}`, () =>
      assert.throws(() => readEnvironment({ [variable]: value }, []), {
        code: 'CONFIG_INVALID',
        message: `invalid value "${value}" for ${variable}: ${reason}`,
      }));
  }
});
