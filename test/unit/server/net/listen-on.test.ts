import assert from 'node:assert/strict';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { parseMemberUrl } from '../../../../src/member/config/member-url.ts';
import { listenError, listenOn } from '../../../../src/server/net/listen-on.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

describe('listenError', () => {
  const expected: Record<string, string> = {
    EADDRINUSE: 'LISTEN_ADDRESS_IN_USE',
    EADDRNOTAVAIL: 'LISTEN_ADDRESS_UNAVAILABLE',
    ENOTFOUND: 'LISTEN_ADDRESS_UNAVAILABLE',
    EACCES: 'LISTEN_NO_PERMISSION',
    EINVAL: 'LISTEN_FAILED',
  };
  for (const [errno, code] of Object.entries(expected)) {
    it(`${errno} -> ${code}`, () => {
      const cause = Object.assign(new RangeError('why'), { code: errno });
      const error = listenError('http://h:1', cause);
      assert.deepEqual([error.code, error.cause], [code, cause]);
      assert.ok(error.message.startsWith('http://h:1: '));
    });
  }
});

describe('listenOn', () => {
  const acceptor = {
    callers: 'client',
    logger: new RecordingLogger(),
    onConnection: () => undefined,
  } as const;

  it('a second listener on a port fails, unless both use SO_REUSEPORT', async () => {
    for (const reusesPort of [false, true]) {
      const first = await listenOn(parseMemberUrl('http://127.0.0.1:0'), {
        ...acceptor,
        reusesPort,
      });
      const { port } = first.address() as AddressInfo;
      const again = listenOn(parseMemberUrl(`http://127.0.0.1:${port}`), {
        ...acceptor,
        reusesPort,
      });
      if (reusesPort) (await again).close();
      else await assert.rejects(again, { code: 'LISTEN_ADDRESS_IN_USE' });
      first.close();
    }
  });
});
