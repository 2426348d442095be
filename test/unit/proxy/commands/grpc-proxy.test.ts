import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseFlags } from '../../../../src/cli/cobra/flag-values.ts';
import { MEMORY_PLAN_DEFAULT, planMemory } from '../../../../src/member/config/memory-plan.ts';
import { START_FLAGS } from '../../../../src/proxy/commands/grpc-proxy/flags.ts';
import { readProxyConfig } from '../../../../src/proxy/commands/grpc-proxy/read-config.ts';
import type { ProxyConfig } from '../../../../src/proxy/grpc/proxy-config.ts';
import { runCommand } from '../../../support/run-command.ts';

function configOf(...flags: readonly string[]): ProxyConfig {
  return readProxyConfig(parseFlags(flags, START_FLAGS).values, MEMORY_PLAN_DEFAULT);
}

/** Flags of etcd 3.6.14, from its `--help`. */
const FLAGS =
  'advertise-client-url auto-tls cacert cert cert-file client-crl-file data-dir debug ' +
  'dial-keepalive-time dial-keepalive-timeout discovery-srv discovery-srv-name enable-pprof ' +
  'endpoints endpoints-auto-sync-interval experimental-enable-grpc-logging ' +
  'experimental-leasing-prefix experimental-serializable-ordering grpc-keepalive-interval ' +
  'grpc-keepalive-min-time grpc-keepalive-timeout help insecure-discovery ' +
  'insecure-skip-tls-verify key key-file listen-addr listen-cipher-suites ' +
  'max-concurrent-streams max-recv-bytes max-send-bytes metrics-addr namespace ' +
  'permit-without-stream resolver-prefix resolver-ttl self-signed-cert-validity ' +
  'tls-max-version tls-min-version trusted-ca-file';

describe('etcd-ts grpc-proxy', () => {
  it('without `start` -> its help, code 0', async () => {
    const { ending, out } = await runCommand('grpc-proxy');
    assert.deepEqual(ending, { code: 0 });
    assert.match(out, /^Run a gRPC proxy .*\n\nUsage:\n {2}etcd-ts grpc-proxy \[command\]\n/);
  });

  it('start --help: all flags of etcd, and no others', async () => {
    const { ending, out } = await runCommand('grpc-proxy', 'start', '--help');
    assert.deepEqual(ending, { code: 0 });
    const names = [...out.matchAll(/--([\w-]+)/g)].map(([, name]) => name);
    assert.equal(names.join(' '), FLAGS);
    assert.match(out, /--endpoints strings .*\(default \[127\.0\.0\.1:2379\]\)\n/);
  });

  it('GOMEMLIMIT sizes the cache and the backlogs', () => {
    const cgroup = { maxBytes: Infinity, highBytes: Infinity };
    const { plan } = planMemory({ flagBytes: 0, cgroup, goMemLimit: '128MiB' });
    const mibs = [configOf(), readProxyConfig(parseFlags([], START_FLAGS).values, plan)].flatMap(
      ({ proxy }) => [proxy.cacheBytesMax / 2 ** 20, proxy.backlogBytesMax / 2 ** 20],
    );
    assert.deepEqual(mibs, [64, 128, 8, 16]);
  });

  it("no flags -> etcd's defaults", () => {
    const { points, tls, cluster, proxy, maxConcurrentStreams } = configOf();
    assert.deepEqual(
      points.map(({ url, serves, plain }) => [url.text, serves, plain]),
      [['http://127.0.0.1:23790', 'all', true]],
    );
    assert.equal(tls, undefined);
    assert.deepEqual(cluster.endpoints, ['127.0.0.1:2379']);
    assert.deepEqual([cluster.tls, cluster.keepAlive, cluster.discovery], Array(3).fill(undefined));
    assert.deepEqual([cluster.maxRequestBytes, cluster.responseBytesMax], [1_572_864, 2 ** 31 - 1]);
    assert.equal(maxConcurrentStreams, 2 ** 32 - 1);
    assert.deepEqual(proxy, {
      cacheBytesMax: 64 * 2 ** 20,
      backlogBytesMax: 128 * 2 ** 20,
      namespace: '',
      isOrdered: false,
      leasingPrefix: '',
      address: '127.0.0.1:23790',
      resolver: undefined,
    });
  });

  it('listener and cluster flags set their configuration fields', () => {
    const config = configOf(
      '--endpoints=a:1,b:1',
      '--endpoints=c:1',
      '--listen-addr=:5',
      '--metrics-addr=http://127.0.0.1:6',
      '--cert-file=c',
      '--key-file=k',
      '--cacert=ca',
      '--insecure-skip-tls-verify',
      '--dial-keepalive-time=30s',
      '--permit-without-stream',
      '--resolver-prefix=p',
      '--resolver-ttl=60',
    );
    assert.deepEqual(config.cluster.endpoints, ['a:1', 'b:1', 'c:1']);
    assert.deepEqual(
      config.points.map(({ serves, plain, secure }) => [serves, plain, secure]),
      [
        ['all', false, true],
        ['http', true, false],
      ],
    );
    assert.deepEqual(config.tls?.certificate, { from: 'files', certFile: 'c', keyFile: 'k' });
    assert.equal(config.cluster.tls?.trustedCaFile, 'ca');
    assert.equal(config.cluster.tls.verifiesServer, false);
    const keepAlive = { timeMs: 30_000, timeoutMs: 20_000, withoutCalls: true };
    assert.deepEqual(config.cluster.keepAlive, keepAlive);
    assert.deepEqual(config.proxy.resolver, { prefix: 'p', ttlS: 60 });
  });

  const invalid: readonly (readonly [string, string])[] = [
    ['--resolver-prefix=x', 'invalid resolver-ttl 0'],
    ['--resolver-ttl=5', 'invalid resolver-prefix ""'],
    [
      '--resolver-prefix=x --resolver-ttl=5 --advertise-client-url=',
      'invalid advertise-client-url ""',
    ],
    [
      '--auto-tls --self-signed-cert-validity=0',
      'selfSignedCertValidity is invalid,it should be greater than 0',
    ],
    ['--tls-min-version=TLS1.1', 'tls-min-version is invalid: unexpected TLS version "TLS1.1"'],
    [
      '--tls-min-version=TLS1.3 --tls-max-version=TLS1.2',
      'min version (TLS1.3) is greater than max version (TLS1.2)',
    ],
    ['--tls-min-version=TLS1.3 --listen-cipher-suites=x', 'cipher suites cannot be configured'],
    ['--listen-cipher-suites=x', 'unexpected TLS cipher suite "x"'],
    ['--cert-file=c', 'KeyFile and CertFile must both be present[key: , cert: c]'],
    ['--listen-addr=x', 'URL address does not have the form "host:port": http://x'],
    ['--metrics-addr=https://a:1', 'cannot listen on TLS for https://a:1'],
  ];
  for (const [flags, reason] of invalid) {
    it(`${flags} -> ${reason}`, async () => {
      const { ending, err } = await runCommand('grpc-proxy', 'start', ...flags.split(' '));
      assert.deepEqual(ending, { code: 1 });
      assert.ok(err.startsWith(reason), err);
    });
  }

  it('starts with an unreachable cluster, and warns of unimplemented flags', async () => {
    const flags = ['--listen-addr=127.0.0.1:0', '--endpoints=127.0.0.1:1', '--enable-pprof'];
    const { ending, err } = await runCommand('grpc-proxy', 'start', ...flags);
    assert.deepEqual(ending, { signal: 'SIGTERM' });
    assert.match(err, /"msg":"--enable-pprof has no effect: it is not implemented in the proxy"/);
    assert.match(err, /"msg":"started gRPC proxy"/);
  });
});
