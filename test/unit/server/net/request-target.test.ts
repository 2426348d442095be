/** The expected responses match etcd 3.5.30 byte for byte, except for requests with a body. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { onCleanPaths, requestTarget } from '../../../../src/server/net/request-target.ts';
import { ServedHttp } from '../../../support/server/served-http.ts';

describe('redirects to clean paths', () => {
  let served: ServedHttp;
  before(async () => {
    served = await ServedHttp.open(
      onCleanPaths((request, response) => {
        response.end(requestTarget(request)?.path ?? 'none');
      }),
    );
  });
  after(() => served.close());

  for (const [path, location] of [
    ['//version', '/version'],
    ['//', '/'],
    ['/x/../version', '/version'],
    ['/./version/', '/version/'],
    ['//nothing', '/nothing'],
    ['//health?exclude=NOSPACE&a=//b', '/health?exclude=NOSPACE&a=//b'],
    ['/v3//kv/range', '/v3/kv/range'],
    ['/a%2F%2Fb//c%20d', '/a/b/c%20d'],
    ['/%2Fversion', '/version'],
    ['//v%65rsion', '/version'],
    ['//a%FF!*', '/a%FF%21%2A'],
    ['/a;b//c:d@$&+,=', '/a;b/c:d@$&+,='],
    ['http://x//version?q', '/version?q'],
  ] as const) {
    it(`GET ${path} -> 301 ${location}`, async () => {
      const { status, headers, body } = await served.ask(path);
      assert.deepEqual([status, headers.location], [301, location]);
      assert.equal(headers['content-type'], 'text/html; charset=utf-8');
      const link = location.replaceAll('&', '&amp;');
      assert.equal(body, `<a href="${link}">Moved Permanently</a>.\n\n`);
      assert.equal(headers['content-length'], String(body.length));
    });
  }

  it('quotes and angle brackets in the query are HTML-escaped in the body', async () => {
    const { headers, body } = await served.ask(`//a'b?x='<>"`);
    assert.equal(headers.location, `/a%27b?x='<>"`);
    assert.equal(body, '<a href="/a%27b?x=&#39;&lt;&gt;&#34;">Moved Permanently</a>.\n\n');
  });

  it('HEAD -> 301 without a body; POST -> 308, which preserves method and body', async () => {
    const head = await served.ask('//version', 'HEAD');
    assert.deepEqual([head.status, head.headers.location, head.body], [301, '/version', '']);
    const post = await served.ask('//v3/kv/range', 'POST');
    assert.deepEqual([post.status, post.headers.location, post.body], [308, '/v3/kv/range', '']);
  });

  it('canonical paths are decoded and served; malformed targets give undefined', async () => {
    for (const [path, seen] of [
      ['/version/', '/version/'],
      ['/v%65rsion?a=//', '/version'],
      ['http://x', '/'],
      ['/%zz', 'none'],
      ['*', 'none'],
    ] as const) {
      assert.equal((await served.ask(path)).body, seen, path);
    }
  });
});
