import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { type Ran, run } from '../../../support/server/etcdutl.ts';

/** Runs the command against a server that responds with these statuses, and then with 200. */
async function bootstrap(...statuses: number[]): Promise<Ran> {
  const server = createServer((_request, response) => {
    response.writeHead(statuses.shift() ?? 200, { Connection: 'close' }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const ports = { pause: () => Promise.resolve() };
  return run(`bootstrap --endpoints=127.0.0.1:${port}`, ports).finally(() => server.close());
}

describe('etcdutl-ts bootstrap', () => {
  it('the member begins to serve between two requests -> no warning of the 404', async () => {
    const { code, out, err } = await bootstrap(503, 200, 503, 404);
    assert.equal(code, 0);
    assert.match(out, /serves clients/);
    assert.match(err, /^[^\n]*permitted the member to create a cluster\n$/);
  });

  it('a server that lacks the path and does not serve -> a warning of the 404', async () => {
    const { err } = await bootstrap(503, 404, 503);
    assert.match(err, /warn.*waiting for the member.*404/);
  });
});
