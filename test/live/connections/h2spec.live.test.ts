// run: with and without threads

/**
 * Runs h2spec, the HTTP/2 and HPACK conformance suite, in strict mode against the HTTP/2 server. It
 * uses a minimal handler, because the member's handlers respond before a request has ended.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Http2Server } from '../../../src/server/net/http2-server.ts';
import { realClock, realScheduler } from '../../../src/server/platform/real-ports.ts';
import { failTest } from '../../support/contained-errors.ts';
import { HELLO_ACCEPTOR } from '../../support/core/http2/hello-acceptor.ts';
import { HTTP2_OPTIONS } from '../../support/core/http2/http2-options.ts';
import { skipWithout } from '../../support/prerequisites.ts';

/** h2spec 2.2.1 has so many cases, apart from `DEVIATIONS`. */
const CASES = 144;
/** Both send RST_STREAM on an idle stream, which the server ignores. */
const DEVIATIONS: ReadonlySet<string> = new Set(['http2/5.1/2', 'http2/6.4/2']);

function h2spec(): string | undefined {
  const onPath = (process.env['PATH'] ?? '').split(delimiter).map((path) => join(path, 'h2spec'));
  return [process.env['H2SPEC_BIN'] ?? '', ...onPath].find((path) => existsSync(path));
}

function skipReason(): string | false {
  if (h2spec() !== undefined) return false;
  return skipWithout('h2spec', 'needs h2spec on the PATH or in H2SPEC_BIN');
}

/** h2spec cannot exclude a case, so all others must be named. */
async function listHttp2Cases(): Promise<string[]> {
  const { stdout } = await promisify(execFile)(h2spec() ?? '', ['http2', '--strict', '--dryrun']);
  const cases: string[] = [];
  let section = '';
  for (const [, number = '', mark] of stdout.matchAll(/^ +([\d.]+)([.:]) /gm)) {
    if (mark === '.') section = number;
    else cases.push(`http2/${section}/${number}`);
  }
  return cases.filter((name) => !DEVIATIONS.has(name));
}

describe('h2spec', { skip: skipReason() }, () => {
  it('H2-I7 generic, http2, hpack, strict -> all pass, except the listed deviations', async () => {
    const cases = ['generic', 'hpack', ...(await listHttp2Cases())];
    const server = new Http2Server(HTTP2_OPTIONS, {
      clock: realClock,
      scheduler: realScheduler,
      onError: failTest,
    });
    const listener = createServer((socket) => server.injectConnection(socket, HELLO_ACCEPTOR));
    listener.listen(0, '127.0.0.1');
    await once(listener, 'listening');
    const { port } = listener.address() as AddressInfo;
    // By default a case fails after 2 s without a response, which one stall can cause.
    const args = [...cases, '--strict', '--timeout=20', '--host=127.0.0.1', `--port=${port}`];
    const { stdout } = await promisify(execFile)(h2spec() ?? '', args);
    listener.close();
    await server.shutdown(1000);
    assert.match(stdout, new RegExp(`${CASES} tests, ${CASES} passed, 0 skipped, 0 failed`));
  });
});
