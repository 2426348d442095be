// run: with and without threads

/** What a member serves while it waits for its peers or for `bootstrap`. */

import assert from 'node:assert/strict';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { freePort, MemberProcess, run } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

/** Launches the first of two members. */
async function launchFirst(t: TestContext, flags: readonly string[]) {
  const [peerPort, secondPort] = [await freePort(), await freePort()];
  const initialCluster = `a=http://127.0.0.1:${peerPort},b=http://127.0.0.1:${secondPort}`;
  const launch = async (name: string, port: number, ...more: string[]) => {
    const options = { name, peerPort: port, initialCluster, servesTls: true };
    const launched = await MemberProcess.launch({
      ...options,
      kind: 'etcd-ts',
      flags: ['--auto-tls', ...flags, ...more],
    });
    t.after(() => launched.dispose());
    return launched;
  };
  const metricsUrl = `http://127.0.0.1:${await freePort()}`;
  const member = await launch('a', peerPort, `--listen-metrics-urls=${metricsUrl}`);
  const clientUrls = [`http://${member.endpoint}`, `https://${member.secureEndpoint}`];
  await until('the ports are bound', () => curl(`${metricsUrl}/livez`));
  const assertProbes = async (): Promise<void> => {
    for (const url of [metricsUrl, ...clientUrls]) {
      assert.equal(await curl(`${url}/livez`), 'ok\n', url);
      assert.match(await curl(`${url}/metrics`), /^etcd_server_has_leader 0$/m, url);
    }
  };
  return { member, clientUrls, assertProbes, launchSecond: () => launch('b', secondPort) };
}

/** Over TLS, curl offers HTTP/2 first, as Prometheus and the kubelet do. */
async function curl(...args: string[]): Promise<string> {
  return (await run('curl', ['--silent', '--insecure', '--max-time', '60', ...args])).stdout;
}

describe('a member that waits', () => {
  it('for a quorum -> probes respond, and other requests wait until they can be served', async (t) => {
    const { member, clientUrls, assertProbes, launchSecond } = await launchFirst(t, []);
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    const put = KV.put(client, Buffer.from('k'), Buffer.from('v'));
    const health = clientUrls.map((url) => curl(`${url}/health`));
    const session = connect(`https://${member.secureEndpoint}`, { rejectUnauthorized: false });
    t.after(() => session.destroy());
    const overHttp2 = text(session.on('error', () => undefined).request({ ':path': '/health' }));
    await assertProbes();
    await launchSecond();
    assert.equal(await put, 2);
    for (const body of await Promise.all([...health, overHttp2]))
      assert.match(body, /"health":"true"/);
  });

  it('responds to probes while it has no data and waits for its peers or for the bootstrap', async (t) => {
    const flags = [
      '--auto-rejoin',
      '--initial-cluster-state=existing',
      '--host-whitelist=127.0.0.1',
    ];
    const { member, assertProbes, launchSecond } = await launchFirst(t, flags);
    await assertProbes();
    const misdirected = await curl('--header', 'Host: other', `http://${member.endpoint}/metrics`);
    assert.match(misdirected, /does not accept the Host header/);
    await launchSecond();
    assert.equal(await curl(`http://${member.endpoint}/health`), 'the member is starting\n');
    await assertProbes();
  });
});
