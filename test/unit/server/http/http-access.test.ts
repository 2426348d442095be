import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { describe, it } from 'node:test';
import { setOrigin } from '../../../../src/server/net/connection-origin.ts';
import { JsonEndpoint, type JsonEndpointOptions } from '../../../support/server/json-endpoint.ts';

/** A request to the client port. */
interface TestRequest {
  readonly path?: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The common name of the client's TLS certificate. */
  readonly commonName?: string;
}

async function ask(
  options: JsonEndpointOptions,
  { path = '/version', method = 'GET', headers = {}, commonName }: TestRequest,
): Promise<{ status: number | undefined; headers: IncomingMessage['headers']; text: string }> {
  const endpoint = await JsonEndpoint.open(new Map(), options);
  const origin = { peer: '192.0.2.1:5', clientCommonName: commonName, isTls: true };
  if (commonName !== undefined) {
    endpoint.http.prependListener('connection', (socket: Socket) => setOrigin(socket, origin));
  }
  try {
    const outgoing = request({ port: endpoint.port, path, method, headers, agent: false });
    outgoing.end();
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    let text = '';
    for await (const chunk of response) text += String(chunk);
    return { status: response.statusCode, headers: response.headers, text };
  } finally {
    await endpoint.close();
  }
}

const ORIGIN_HEADER = 'access-control-allow-origin';

describe('HTTP access control', () => {
  const HOSTS: [string, number][] = [
    ['good.example', 200],
    ['good.example:2379', 200],
    ['[::1]:2379', 200],
    ['evil.example:2379', 421],
    ['good.example.evil', 421],
    ['[::1]', 421],
  ];
  for (const [host, status] of HOSTS) {
    it(`GATEWAY-I9: host whitelist, Host: ${host} -> ${status}`, async () => {
      const options = { hostWhitelist: ['good.example', '::1'] };
      const result = await ask(options, { headers: { host } });
      assert.equal(result.status, status);
      if (status === 421) assert.match(result.text, /--host-whitelist .*\n.*\n.*CVE-2018-5702/);
    });
  }

  it('GATEWAY-I9: with TLS every host name is served', async () => {
    const options = { hostWhitelist: ['good.example'] };
    const result = await ask(options, { headers: { host: 'other' }, commonName: '' });
    assert.equal(result.status, 200);
  });

  it('CORS allows all origins by default, or those listed, ignoring default ports', async () => {
    const headers = { origin: 'https://page.example' };
    const any = await ask({}, { headers, method: 'OPTIONS', path: '/v3/kv/put' });
    assert.deepEqual([any.status, any.headers[ORIGIN_HEADER], any.text], [200, '*', '']);
    const corsOrigins = ['https://page.example:443'];
    const listed = await ask({ corsOrigins }, { headers });
    assert.equal(listed.headers[ORIGIN_HEADER], 'https://page.example');
    const other = await ask({ corsOrigins }, { headers: { origin: 'http://page.example' } });
    assert.deepEqual([other.status, other.headers[ORIGIN_HEADER]], [200, undefined]);
  });

  it('GATEWAY-I10: with auth on, the gateway rejects certificates with a CN', async () => {
    const put = { path: '/v3/kv/put', method: 'POST', commonName: 'root' };
    const rejected = await ask({ isAuthEnabled: true }, put);
    assert.equal(rejected.status, 400);
    assert.match(rejected.text, /^CommonName of client sending a request against gateway/);
    assert.notEqual((await ask({ isAuthEnabled: false }, put)).status, 400);
    assert.notEqual((await ask({ isAuthEnabled: true }, { ...put, commonName: '' })).status, 400);
    const elsewhere = { ...put, path: '/version', method: 'GET' };
    assert.equal((await ask({ isAuthEnabled: true }, elsewhere)).status, 200);
  });

  it('gateway disabled -> 404 under /v3/', async () => {
    const result = await ask({ hasGateway: false }, { path: '/v3/kv/put', method: 'POST' });
    assert.deepEqual([result.status, result.text], [404, '404 page not found\n']);
  });
});
