import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe, it } from 'node:test';
import type { Http2Stream, StreamUser } from '../../../../src/http2/index.ts';
import { RequestRouter, type RequestTargets } from '../../../../src/server/net/request-router.ts';
import { FakeAnswerStream } from '../../../support/server/fake-answer-stream.ts';

const IGNORE_EVENTS: StreamUser = {
  onData: () => undefined,
  onEnd: () => undefined,
  onCancel: () => undefined,
  onDrain: () => undefined,
};

/** Routes a request with this content type. Returns `grpc`, or the HTTP server's status code. */
async function route(
  offered: readonly ('grpc' | 'http')[],
  contentType: string | undefined,
): Promise<string> {
  let target = '';
  const grpc = {
    accept: () => {
      target = 'grpc';
      return IGNORE_EVENTS;
    },
  };
  const http = createServer((_request, response) => response.writeHead(418).end());
  const targets: RequestTargets = {
    ...(offered.includes('grpc') ? { grpc } : {}),
    ...(offered.includes('http') ? { http } : {}),
  };
  const origin = { peer: 'a:1', clientCommonName: undefined, isTls: false };
  const router = new RequestRouter(targets, origin);
  const stream = new FakeAnswerStream();
  const fields = contentType === undefined ? [] : [{ name: 'content-type', value: contentType }];
  const head = { method: 'POST', scheme: 'http', authority: 'a', path: '/', fields };
  router.accept(stream as unknown as Http2Stream, head, true).onEnd();
  if (target === '') await stream.ended();
  return target === '' ? (stream.status ?? '') : target;
}

describe('RequestRouter', () => {
  for (const [contentType, target] of [
    ['application/grpc', 'grpc'],
    ['application/grpc+proto', 'grpc'],
    ['application/json', '418'],
    [undefined, '418'],
  ] as const) {
    it(`content-type ${contentType} -> ${target}; a sole server gets all requests`, async () => {
      assert.equal(await route(['grpc', 'http'], contentType), target);
      assert.equal(await route(['grpc'], contentType), 'grpc');
      assert.equal(await route(['http'], contentType), '418');
    });
  }
});
