import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PAGE_BYTES, ResponsePages } from '../../../src/base/response-pages.ts';

describe('ResponsePages', () => {
  it('a page is reused once it is complete and its last chunk is released, and only once', () => {
    const pages = new ResponsePages();
    const page = pages.take();
    pages.release(page);
    pages.complete(page, PAGE_BYTES);
    pages.release(page.subarray(0, PAGE_BYTES - 1));
    assert.notEqual(pages.take().buffer, page.buffer);
    pages.release(page.subarray(PAGE_BYTES - 1));
    pages.release(page);
    assert.equal(pages.take().buffer, page.buffer);
    assert.notEqual(pages.take().buffer, page.buffer);
  });

  it('another buffer of that size, such as a cached value, is never reused', () => {
    const pages = new ResponsePages();
    const value = new Uint8Array(PAGE_BYTES);
    pages.release(value);
    assert.notEqual(pages.take().buffer, value.buffer);
  });
});
