import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseEndpoint } from '../../../../src/server/client/endpoint.ts';
import { SOCKET_PATH_BYTES_MAX } from '../../../../src/server/platform/dialling.ts';

describe('parseEndpoint', () => {
  it('parses host:port, http(s) URLs and Unix sockets', () => {
    const rows = [
      ['127.0.0.1:2379', undefined, '127.0.0.1:2379', { host: '127.0.0.1', port: 2379 }],
      [' localhost:1 ', undefined, 'localhost:1', { host: 'localhost', port: 1 }],
      ['http://a.example:80/', false, 'a.example:80', { host: 'a.example', port: 80 }],
      ['https://[::1]:2379', true, '[::1]:2379', { host: '::1', port: 2379 }],
      ['unix:///tmp/etcd.sock', false, 'localhost', { path: '/tmp/etcd.sock' }],
      ['unixs:etcd.sock:0', true, 'localhost', { path: 'etcd.sock:0' }],
    ] as const;
    for (const [text, isSecure, authority, address] of rows) {
      const expected = { text: text.trim(), isSecure, authority, address };
      assert.deepEqual(parseEndpoint(text), expected, text);
    }
  });

  it('a Unix socket path that is too long -> CLIENT_ENDPOINT', () => {
    const fits = `unix:///${'x'.repeat(SOCKET_PATH_BYTES_MAX - 1)}`;
    assert.equal(parseEndpoint(fits).isSecure, false);
    assert.throws(() => parseEndpoint(`${fits}x`), {
      code: 'CLIENT_ENDPOINT',
      message: /is limited to/,
    });
  });

  it('a malformed endpoint -> CLIENT_ENDPOINT that quotes it', () => {
    const bad = ['', 'localhost', ':2379', 'a:b', 'a:1:2', 'a:65536', 'ftp://a:1', 'http://a:1/x'];
    for (const text of [...bad, 'unix://', 'u@a:1', '[::1]', '::1:2379']) {
      assert.throws(
        () => parseEndpoint(text),
        { code: 'CLIENT_ENDPOINT', message: `invalid endpoint ${JSON.stringify(text)}` },
        text,
      );
    }
  });
});
