import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MemberView } from '../../../../../src/member/runtime/member-view.ts';
import { Publisher } from '../../../../../src/member/runtime/tasks/publisher.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';

describe('publisher', () => {
  it('the leader has not decided the version of a new cluster yet -> a follower waits for it', async () => {
    const cluster = {
      id: 0xcn,
      localId: 1n,
      hasJoined: true,
      member: () => undefined,
      version: undefined as string | undefined,
    };
    const member = {
      cluster,
      raft: { isLeader: false },
      propose: (_kind: string, _request: object, done: (outcome: object) => void) => done({}),
    } as unknown as MemberView;
    const logger = new RecordingLogger();
    const attributes = { name: 'a', clientURLs: ['http://a:1', 'http://a:2'] };
    const publisher = new Publisher({ requestTimeoutMs: 7000, attributes }, member, {
      etcdPeers: { awaitsVoterCheck: false, noteLearner() {}, async checkNewVoter() {} },
      scheduler: new ManualTime(),
      logger,
    });
    let mayServe = false;
    void publisher.published.then(() => {
      mayServe = true;
    });
    publisher.start();
    publisher.versionSettled();
    await Promise.resolve();
    assert.equal(mayServe, false);
    cluster.version = '3.6.0';
    publisher.versionSettled();
    await publisher.published;
    assert.deepEqual(logger.lines, [
      {
        level: 'info',
        message: 'published local member to cluster through raft',
        fields: {
          'local-member-id': '1',
          'local-member-attributes': '{Name:a ClientURLs:[http://a:1 http://a:2]}',
          'cluster-id': 'c',
          'publish-timeout': '7s',
        },
      },
    ]);
    assert.equal(mayServe, true);
  });
});
