import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvariantError } from '../../../../../src/base/assert.ts';
import {
  askPeersOver,
  type RemoteHashes,
} from '../../../../../src/member/runtime/corruption/peer-hashes.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { clusterOf } from '../../../../support/server/hash-comparison.ts';

const HASH = { hash: 7, currentRevision: 10, compactRevision: 5, hashRevision: 10 };

describe('peer hashes', () => {
  it("tries each peer's URLs in order -> its hash, or the error from the last URL", async () => {
    const requestedUrls: string[] = [];
    const remote: RemoteHashes = {
      hashAt: (peerURL, request) => {
        assert.deepEqual(request, { cluster: 9n, revision: 10 });
        requestedUrls.push(peerURL);
        return peerURL === 'http://m2:2'
          ? Promise.resolve(HASH)
          : Promise.reject(new Error(`no ${peerURL}`));
      },
    };
    const logger = new RecordingLogger();
    const cluster = clusterOf(3);
    cluster.add({ id: 4n, peerURLs: [], isLearner: true, name: '', clientURLs: [] });
    const [two, three, ...more] = await askPeersOver(remote, logger)(cluster, 10);
    assert.deepEqual([two?.id, two?.hash, two?.error, more], [2n, HASH, undefined, []]);
    assert.equal(three?.hash, undefined);
    assert.match(String(three?.error), /no http:\/\/m3:2/);
    assert.deepEqual(requestedUrls.sort(), [
      'http://m2:1',
      'http://m2:2',
      'http://m3:1',
      'http://m3:2',
    ]);
    assert.deepEqual(logger.lines[0], {
      level: 'warn',
      message: 'failed hash kv request',
      fields: {
        'local-member-id': '1',
        'requested-revision': 10,
        'remote-peer-endpoint': 'http://m2:1',
        error: 'no http://m2:1',
      },
    });
    assert.equal(logger.lines.length, 3);
  });

  it('an InvariantError -> is reported as a contained error, and the peer has no hash', async () => {
    const remote = { hashAt: () => Promise.reject(new InvariantError('broken')) };
    const logger = Object.assign(new RecordingLogger(), { containedErrors: [] });
    const [reply] = await askPeersOver(remote, logger)(clusterOf(2), 10);
    assert.equal(reply?.hash, undefined);
    assert.deepEqual(logger.containedErrors.slice(0, 1), [
      { scope: 'peer', error: new InvariantError('broken') },
    ]);
  });
});
