/** Replays key and auth requests recorded from etcd against a standalone v2 store. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { corpus, Placeholders } from '../../../../support/v2/corpus.ts';
import { replay } from '../../../../support/v2/replay.ts';
import { servedV2 } from '../../../../support/v2/served-v2.ts';

/** OPTIONS is excluded, because CORS is handled outside the v2 API. */
const CASES = corpus().filter(
  ({ name, method, path }) =>
    /^\/v2\/(?:keys|auth)/.test(path) && method !== 'OPTIONS' && !name.startsWith('three: '),
);

it("254 requests to /v2/keys and /v2/auth get etcd's responses, byte for byte", async () => {
  const { http, tree, clusterId } = await servedV2();
  const sleep = (ms: number): Promise<void> => Promise.resolve(tree.pass(ms));
  const placeholders = new Placeholders({ CLUSTER: clusterId });
  const differences = await replay(CASES, { endpoint: http.endpoint, placeholders, sleep });
  http.close();
  assert.deepEqual(differences, []);
  assert.equal(CASES.length, 254);
});
