import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Replica } from '../../../../../src/v2/index.ts';
import { setting } from '../../../../support/v2/requests.ts';
import { servedV2 } from '../../../../support/v2/served-v2.ts';

describe('V2-I5 with auth enabled, an anonymous request that arrives while the replica loads', () => {
  const DENIED = /Insufficient credentials/;
  for (const [method, path, expected] of [
    ['GET', '/v2/keys/a', DENIED],
    ['PUT', '/v2/keys/a?value=1', DENIED],
    ['GET', '/v2/auth/users', DENIED],
    ['DELETE', '/v2/auth/enable', DENIED],
    ['GET', '/v2/auth/enable', /"enabled":true/],
  ] as const) {
    it(`${method} ${path} -> ${expected.source}`, async (t) => {
      const { http, tree } = await servedV2();
      t.after(() => http.close());
      tree.write(setting('/2/enabled', { value: 'true' }), () => undefined);
      const loaded = tree.replica;
      tree.replica = new Replica();
      const finishLoading = (run: () => void): void => {
        setImmediate(() => {
          tree.replica = loaded;
          run();
        });
      };
      t.mock.method(tree, 'whenReady', finishLoading);
      t.mock.method(tree, 'whenCurrent', finishLoading);
      assert.match((await http.ask(path, method)).body, expected);
    });
  }
});
