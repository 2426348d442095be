import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listenPoints } from '../../../../src/member/config/listen-points.ts';
import { parseUrlList } from '../../../../src/member/config/member-url.ts';

function pointsOf(urls: string, httpUrls = ''): string[] {
  const http = httpUrls === '' ? [] : parseUrlList(httpUrls);
  return listenPoints(parseUrlList(urls), http).map(({ url, serves, plain, secure }) =>
    [url.text, serves, plain ? 'plain' : '', secure ? 'secure' : ''].filter(Boolean).join(' '),
  );
}

describe('listen-points', () => {
  it('without --listen-client-http-urls, every port serves gRPC and HTTP', () => {
    assert.deepEqual(pointsOf('http://127.0.0.1:1,https://[::1]:2,unix://a,unixs://b'), [
      'http://127.0.0.1:1 all plain',
      'https://[::1]:2 all secure',
      'unix://a all plain',
      'unixs://b all secure',
    ]);
  });

  it('--listen-client-http-urls serve only HTTP, and the client URLs only gRPC', () => {
    assert.deepEqual(pointsOf('http://127.0.0.1:1', 'https://127.0.0.1:2'), [
      'http://127.0.0.1:1 grpc plain',
      'https://127.0.0.1:2 http secure',
    ]);
  });

  it('http and https on one address -> one listener that accepts both', () => {
    assert.deepEqual(pointsOf('http://127.0.0.1:1,https://127.0.0.1:1,http://127.0.0.2:1'), [
      'http://127.0.0.1:1 all plain secure',
      'http://127.0.0.2:1 all plain',
    ]);
    assert.deepEqual(pointsOf('unix://a,unixs://a'), ['unix://a all plain secure']);
  });

  it('the same address in the gRPC and HTTP lists -> rejected', () => {
    assert.throws(() => pointsOf('http://127.0.0.1:1', 'https://127.0.0.1:1'), {
      code: 'CONFIG_INVALID',
      message:
        'cannot bind both --listen-client-urls and --listen-client-http-urls ' +
        'on the same url https://127.0.0.1:1',
    });
  });
});
