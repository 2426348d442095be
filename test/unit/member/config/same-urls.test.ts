import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseUrlList } from '../../../../src/member/config/member-url.ts';
import type { NameResolver } from '../../../../src/member/config/name-resolver.ts';
import { urlDifference } from '../../../../src/member/config/same-urls.ts';

it('identical peer URLs match, although DNS lacks their name', async () => {
  const fail = () => Promise.reject(new Error('no such host'));
  const names = new Proxy({} as NameResolver, { get: () => fail });
  const urls = parseUrlList('http://a.invalid:2380,http://b.invalid:2380');
  assert.equal(await urlDifference(urls, urls.toReversed(), names), undefined);
  assert.match(
    (await urlDifference(
      urls,
      parseUrlList('http://a.invalid:2380,http://c.invalid:2380'),
      names,
    )) ?? '',
    /no such host/,
  );
});
