import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestOptions } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { startRequest } from '../../../../src/server/platform/http-request.ts';

describe('startRequest', () => {
  const rejected: Record<string, [RequestOptions, RegExp]> = {
    'a port above 65535': [{ port: 88777 }, /88777/],
    'a host that is not Latin-1': [{ host: 'localhost\u200b' }, /Host/],
    'a space in the path': [{ path: '/a b' }, /unescaped/],
    'a method that is no token': [{ method: 'A B' }, /Method/],
    'a line break in a header': [{ headers: ['a', 'b\nc'] }, /header/],
  };
  for (const [name, [options, reason]] of Object.entries(rejected)) {
    it(`${name} -> the request emits error and then close, and can be written to`, async () => {
      const request = startRequest({ host: '127.0.0.1', port: 1, ...options });
      const closed = new Promise((resolve) => request.on('close', resolve));
      request.setTimeout(1000).write('body');
      const [error] = await once(request.end(), 'error');
      assert.equal(error.code, 'DIAL_INVALID');
      assert.match(error.message, reason);
      await closed;
    });
  }

  it('a UTF-8 file name after Content-Length arrives as it was sent', async (t) => {
    const server = createServer((request, response) =>
      response.end(request.headers['content-disposition'], 'latin1'),
    ).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const value = 'attachment; filename="配置.json"';
    const bytes = Buffer.from(value).toString('latin1');
    const request = startRequest({
      host: '127.0.0.1',
      port: (server.address() as AddressInfo).port,
      method: 'POST',
      headers: [
        'Host',
        'a',
        'Connection',
        'close',
        'Content-Length',
        '1',
        'Content-Disposition',
        bytes,
      ],
    });
    const [response] = (await once(request.end(Buffer.of(0)), 'response')) as [IncomingMessage];
    assert.equal(await text(response), value);
  });
});
