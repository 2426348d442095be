import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { V2Registry } from '../../../../src/server/discovery/v2-registry.ts';

/** Responses by request (`METHOD path body`), as etcd 3.5.30 sends them. */
type Responses = Readonly<Record<string, readonly [status: number, body: string]>>;

const NOT_FOUND = '{"errorCode":100,"message":"Key not found","cause":"/t","index":3}';
const EXISTS = '{"errorCode":105,"message":"Key already exists","cause":"/t/a","index":5}';
const entry = (key: string, value: string, createdIndex: number): string =>
  `{"key":"/d/t/${key}","value":"${value}","modifiedIndex":9,"createdIndex":${createdIndex}}`;

async function withService(
  responses: Responses,
  use: (registry: V2Registry, requests: readonly string[]) => Promise<void>,
): Promise<void> {
  const requests: string[] = [];
  const reply = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    let body = '';
    for await (const chunk of request) body += String(chunk);
    const requestLine = `${request.method} ${request.url} ${body}`.trim();
    requests.push(requestLine);
    const [status, text] = responses[requestLine] ?? [404, NOT_FOUND];
    response.writeHead(status, { 'X-Etcd-Index': '5' }).end(text);
  };
  const server = createServer((request, response) => void reply(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const registry = new V2Registry(new URL(`http://127.0.0.1:${port}/v2/keys/d/t/`));
  try {
    await use(registry, requests);
  } finally {
    registry.close();
    server.close();
  }
}

const OWN = { id: 'a', peers: 'a=http://10.0.0.1:2380' };
const REGISTER = 'PUT /v2/keys/d/t/a?prevExist=false value=a%3Dhttp%3A%2F%2F10.0.0.1%3A2380';

describe('V2Registry', () => {
  it('reads the cluster size, and the members in registration order', async () => {
    const nodes = [entry('a', OWN.peers, 7), entry('_config', '', 1), entry('b', 'b=x', 6)];
    const responses: Responses = {
      'GET /v2/keys/d/t/_config/size': [200, `{"action":"get","node":${entry('x', '3', 4)}}`],
      'GET /v2/keys/d/t?recursive=true': [
        200,
        `{"action":"get","node":{"key":"/d/t","dir":true,"nodes":[${nodes.join()}]}}`,
      ],
    };
    await withService(responses, async (registry) => {
      assert.equal(await registry.size(), '3');
      const members = [{ id: 'b', peers: 'b=x' }, OWN];
      assert.deepEqual(await registry.members(), { members, revision: 5 });
    });
    await withService({}, async (registry) => assert.equal(await registry.size(), undefined));
  });

  it('a duplicate ID -> DISCOVERY_ID_TAKEN, except when retrying a failed attempt', async () => {
    const responses: Record<string, readonly [number, string]> = { [REGISTER]: [412, EXISTS] };
    await withService(responses, async (registry) => {
      const message = 'discovery: found duplicate id';
      await assert.rejects(registry.register(OWN), { code: 'DISCOVERY_ID_TAKEN', message });
      responses[REGISTER] = [503, ''];
      await assert.rejects(registry.register(OWN), { code: 'DISCOVERY_UNAVAILABLE' });
      responses[REGISTER] = [412, EXISTS];
      await registry.register(OWN);
    });
    await withService({ [REGISTER]: [201, `{"node":${entry('a', 'x', 1)}}`] }, async (registry) =>
      registry.register(OWN),
    );
  });

  it('the ID was listed before a failed attempt -> still DISCOVERY_ID_TAKEN', async () => {
    const responses: Record<string, readonly [number, string]> = {
      'GET /v2/keys/d/t?recursive=true': [
        200,
        `{"node":{"nodes":[${entry(OWN.id, OWN.peers, 1)}]}}`,
      ],
      [REGISTER]: [503, ''],
    };
    await withService(responses, async (registry) => {
      await registry.members();
      await assert.rejects(registry.register(OWN), { code: 'DISCOVERY_UNAVAILABLE' });
      responses[REGISTER] = [412, EXISTS];
      await assert.rejects(registry.register(OWN), { code: 'DISCOVERY_ID_TAKEN' });
    });
  });

  it('change() watches from the next index', async () => {
    await withService({}, async (registry, requests) => {
      await registry.change(5);
      assert.deepEqual(requests, ['GET /v2/keys/d/t?wait=true&recursive=true&waitIndex=6']);
    });
  });

  it('an HTML page -> DISCOVERY_BAD_ENDPOINT; server errors -> DISCOVERY_UNAVAILABLE', async () => {
    const size = 'GET /v2/keys/d/t/_config/size';
    await withService({ [size]: [200, '<html>'] }, (registry) =>
      assert.rejects(registry.size(), { code: 'DISCOVERY_BAD_ENDPOINT' }),
    );
    for (const reply of [
      [503, 'later'],
      [400, '{"errorCode":300,"message":"Raft Internal Error"}'],
    ] as const) {
      await withService({ [size]: reply }, (registry) =>
        assert.rejects(registry.size(), { code: 'DISCOVERY_UNAVAILABLE' }),
      );
    }
  });
});
