import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type TcpProxyConfig, tcpProxyOptions } from '../../../../src/proxy/tcp/proxy-options.ts';
import { FakeNames, type KnownNames } from '../../../support/fakes/fake-names.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const CONFIG: TcpProxyConfig = {
  listenAddress: '127.0.0.1:23790',
  endpoints: ['127.0.0.1:2379'],
  discovery: undefined,
  retryDelayMs: 60_000,
};

const optionsOf = (config: Partial<TcpProxyConfig>, known: KnownNames = {}) =>
  tcpProxyOptions(
    { ...CONFIG, ...config },
    { names: new FakeNames(known), logger: new RecordingLogger() },
  );

const DISCOVERY = { domain: 'a.example', serviceName: '', isInsecure: true, trustedCaFile: '' };

describe('tcpProxyOptions', () => {
  it('parses endpoints with and without a scheme', async () => {
    const endpoints = ['127.0.0.1:2379', 'http://m.example:1/', 'https://[::1]:2'];
    const hosts = { 'm.example': '10.0.0.1' };
    const { targets, listenUrl } = await optionsOf({ endpoints }, { hosts });
    assert.deepEqual(targets, [
      { host: '127.0.0.1', port: 2379, priority: 0, weight: 0 },
      { host: 'm.example', port: 1, priority: 0, weight: 0 },
      { host: '::1', port: 2, priority: 0, weight: 0 },
    ]);
    assert.deepEqual([listenUrl.host, listenUrl.port], ['127.0.0.1', 23790]);
  });

  it('SRV records override the endpoints, and keep their priority and weight', async () => {
    const known = {
      hosts: { 'm.example.': '10.0.0.1', 'n.example.': '10.0.0.2' },
      services: {
        'etcd-client-ssl.a.example': [{ target: 'm.example.', port: 1, priority: 10, weight: 5 }],
        'etcd-client.a.example': [{ target: 'n.example.', port: 2, priority: 20, weight: 0 }],
      },
    };
    const { targets } = await optionsOf({ discovery: DISCOVERY }, known);
    assert.deepEqual(
      targets.map(({ host, port, priority, weight }) => [host, port, priority, weight]),
      [
        ['m.example.', 1, 10, 5],
        ['n.example.', 2, 20, 0],
      ],
    );
  });

  it('ignores SRV records without TLS, and falls back to the endpoints', async () => {
    const services = { 'etcd-client.a.example': [{ target: 'n.example.', port: 2 }] };
    const discovery = { ...DISCOVERY, isInsecure: false };
    const { targets } = await optionsOf({ discovery }, { services });
    assert.deepEqual(
      targets.map(({ host }) => host),
      ['127.0.0.1'],
    );
  });

  it('a retry delay of 0 defaults to five minutes', async () => {
    assert.equal((await optionsOf({ retryDelayMs: 0 })).retryDelayMs, 300_000);
  });

  it("an invalid configuration is rejected with etcd's error text", async () => {
    const rows: readonly (readonly [Partial<TcpProxyConfig>, string])[] = [
      [{ endpoints: ['a:b:c'] }, 'error parsing endpoint "a:b:c"'],
      [{ endpoints: ['a:65536'] }, 'error parsing endpoint "a:65536"'],
      [{ endpoints: [] }, 'no endpoints found'],
      [{ endpoints: ['no.example:1'] }, 'failed to resolve endpoint host: no.example'],
      [{ listenAddress: 'x' }, 'failed to validate listen address: x'],
      [{ listenAddress: 'no.example:1' }, 'failed to resolve listen host: no.example'],
      [
        { endpoints: ['127.0.0.1:23790'] },
        'SRV or endpoint (127.0.0.1:23790->127.0.0.1:23790) should not resolve ' +
          'to the gateway listen addr (127.0.0.1:23790)',
      ],
    ];
    for (const [config, message] of rows) {
      await assert.rejects(optionsOf(config), { code: 'TCP_PROXY_CONFIG', message });
    }
    await assert.rejects(optionsOf({ discovery: DISCOVERY }), {
      code: 'CLIENT_NO_ENDPOINTS',
      message:
        'dns lookup errors: lookup _etcd-client-ssl._tcp.a.example: no such host ' +
        'and lookup _etcd-client._tcp.a.example: no such host',
    });
  });
});
