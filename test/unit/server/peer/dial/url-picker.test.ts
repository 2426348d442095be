import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parsePeerUrls, UrlPicker } from '../../../../../src/server/peer/dial/url-picker.ts';

describe('url picker', () => {
  const urls = parsePeerUrls(['http://b:1', 'http://a:1', 'unix://c']);

  it('keeps a URL until it fails, then picks the next in sorted order', () => {
    const picker = new UrlPicker(urls);
    const texts: string[] = [];
    for (let i = 0; i < 4; i++) {
      texts.push(picker.pick().text, picker.pick().text);
      picker.unreachable(picker.pick());
    }
    const [a, b, c] = ['http://a:1', 'http://b:1', 'unix://c'];
    assert.deepEqual(texts, [a, a, b, b, c, c, a, a]);
  });

  it('two failures of one URL -> advances once', () => {
    const picker = new UrlPicker(urls);
    const first = picker.pick();
    picker.unreachable(first);
    picker.unreachable(first);
    assert.equal(picker.pick().text, 'http://b:1');
  });

  it('the URLs are updated -> starts again with the first', () => {
    const picker = new UrlPicker(urls);
    picker.unreachable(picker.pick());
    picker.update(parsePeerUrls(['http://d:1']));
    assert.equal(picker.pick().text, 'http://d:1');
  });

  it('an invalid URL -> is left out, and spaces around a valid one are ignored', () => {
    const urls = parsePeerUrls(['nonsense', ' http://a:1 ']);
    assert.deepEqual(
      urls.map(({ text }) => text),
      ['http://a:1'],
    );
  });
});
