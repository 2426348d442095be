import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1 } from '../../../../../src/base/bytes.ts';
import {
  HEAD_BYTES_MAX,
  ResponseParser,
} from '../../../../../src/server/peer/wire/response-parser.ts';

const CHUNKED = 'HTTP/1.1 200 OK\r\nX-A:  b \r\nTransfer-Encoding: Chunked\r\n\r\n';

function parse(text: string, readBytes = text.length): string {
  let seen = '';
  const parser = new ResponseParser({
    onHead: ({ status, headers }) => (seen += `${status} ${headers['x-a']} `),
    onBody: (bytes) => (seen += latin1(bytes)),
  });
  for (let at = 0; at < text.length; at += readBytes) {
    const read = text.slice(at, at + readBytes);
    parser.parse(fromLatin1(`${read}stale`), read.length);
  }
  return `${seen} ${parser.mayClose ? 'whole' : 'truncated'}`;
}

it('PEER-I1: each kind of response body is decoded, however it is split', () => {
  for (const [text, expected] of [
    [`${CHUNKED}2\r\n\r\n\r\n00A;x=y\r\n0123456789\r\n0\r\n\r\n`, '200 b \r\n0123456789 whole'],
    [`${CHUNKED}1f\r\nab`, '200 b ab truncated'],
    [`HTTP/1.1 103 Early Hints\r\nX-A: c\r\n\r\n${CHUNKED}1\r\nz\r\n`, '200 b z truncated'],
    ['HTTP/1.1 412 No\r\nx-a: b\r\ncontent-length: 2\r\n\r\nabc', '412 b ab whole'],
    ['HTTP/1.1 410\nX-A: b\nContent-Length: 0\n\n', '410 b  whole'],
    [
      'HTTP/1.1 200 OK\r\nX-A: b\r\n\t c: d\r\nContent-Length:\r\n 1\r\n\r\nz',
      '200 b c: d z whole',
    ],
    [`${CHUNKED.replace('Chunked', 'identity, chunked')}1\r\nz\r\n0\r\n`, '200 b z whole'],
    [
      `${CHUNKED.replace('Chunked', 'chunked\r\nTransfer-Encoding: identity')}1\r\nz`,
      '200 b z truncated',
    ],
    [
      'HTTP/1.1 200 OK\r\nX-A: b\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\nzz',
      '200 b z whole',
    ],
    ['HTTP/1.1 204 No Content\r\nX-A: b\r\n\r\nnext', '204 b  whole'],
    ['HTTP/1.1 304 Not Modified\r\nX-A: b\r\nContent-Length: 9\r\n\r\n', '304 b  whole'],
    [CHUNKED.replace('200', '204'), '204 b  whole'],
    ['HTTP/1.0 200 OK\r\nX-A: b\r\n\r\nuntil the close', '200 b until the close whole'],
  ] as const)
    for (let bytes = 1; bytes <= text.length; bytes++) assert.equal(parse(text, bytes), expected);
});

it('PEER-I2: anything else is rejected, with its cause', () => {
  for (const [text, message] of [
    ['SSH-2.0-OpenSSH\r\n', /no status line/],
    ['HTTP/1.1 200 OK\r\nword\r\n', /no name/],
    ['HTTP/1.1 200 OK\r\n folded: first\r\n', /no name/],
    [CHUNKED.replace('Chunked', 'gzip, chunked'), /not supported/],
    ['HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n', /not a number/],
    ['HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n', /two different/],
    [`HTTP/1.1 200 OK\r\n${'a: b\r\n'.repeat(HEAD_BYTES_MAX)}`, /too long/],
    [`${CHUNKED}${'0'.repeat(HEAD_BYTES_MAX)}`, /too long/],
    [`${CHUNKED}1g\r\n`, /invalid size/],
    [`${CHUNKED}\r\n`, /invalid size/],
    [`${CHUNKED}${'f'.repeat(20)}\r\n`, /invalid size/],
    [`${CHUNKED}1\r\nab\r\n`, /longer than its size/],
  ] as const)
    assert.throws(() => parse(text), { code: 'PEER_MALFORMED', message });
});
