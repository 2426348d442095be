import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutPasswords } from '../../../../src/member/config/secrets.ts';
import { load, loadYaml } from '../../../support/config-sources.ts';

const SECRET = 'correct-horse';
/** The other variables that v3 discovery requires. */
const DISCOVERY = { ETCD_DISCOVERY_TOKEN: 't', ETCD_DISCOVERY_ENDPOINTS: 'http://a:1' };

describe('secrets: arguments', () => {
  const cases: readonly (readonly [readonly string[], readonly string[]])[] = [
    [
      ['--discovery-password', SECRET, '--name', 'a'],
      ['--discovery-password', 'xxxxx', '--name', 'a'],
    ],
    [[`-discovery-password=${SECRET}=x`], ['-discovery-password=xxxxx']],
    [[`--discovery-user=root:${SECRET}`], ['--discovery-user=root:xxxxx']],
    [
      ['--discovery-user', `root:${SECRET}`],
      ['--discovery-user', 'root:xxxxx'],
    ],
    [[`--discovery=https://u:${SECRET}@a/b`], ['--discovery=https://u:xxxxx@a/b']],
    [
      ['--initial-cluster', 'a=http://a:1,b=http://b:2'],
      ['--initial-cluster', 'a=http://a:1,b=http://b:2'],
    ],
    [['--listen-peer-urls=http://[::1]:1'], ['--listen-peer-urls=http://[::1]:1']],
  ];
  for (const [argv, shown] of cases) {
    it(shown.join(' '), () => assert.deepEqual(withoutPasswords(argv), shown));
  }
});

describe('secrets: notices and errors', () => {
  it('a password in the environment -> only the variable name is logged', async () => {
    const env = { ...DISCOVERY, ETCD_DISCOVERY_USER: 'u', ETCD_DISCOVERY_PASSWORD: SECRET };
    const { notices } = await load({ env });
    const text = JSON.stringify(notices);
    assert.ok(text.includes('ETCD_DISCOVERY_PASSWORD') && !text.includes(SECRET), text);
  });

  it('a password that YAML parses as a number -> the error does not show it', async () => {
    const yaml = 'discovery-config: {client: {auth: {password: 123456}}}\n';
    await assert.rejects(loadYaml(yaml), {
      message: 'configuration file: discovery-config.client.auth.password: must be a string',
    });
  });
});
