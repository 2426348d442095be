import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../src/member/cluster/cluster.ts';
import type { ClusterMember } from '../../../../../src/member/cluster/member.ts';
import { PeerLinks } from '../../../../../src/member/runtime/peers/peer-links.ts';
import { NO_TRANSPORT } from '../../../../support/server/stub-member-ports.ts';

const member = (id: bigint, ...peerURLs: string[]): ClusterMember => ({
  id,
  peerURLs,
  isLearner: false,
  name: '',
  clientURLs: [],
});

function setUp() {
  const calls: string[] = [];
  const cluster = new Cluster(
    { cluster: 9n, local: 1n },
    { put: () => undefined, remove: () => undefined },
  );
  const links = new PeerLinks(
    { cluster },
    {
      ...NO_TRANSPORT,
      addPeer: (id, urls) => calls.push(`add ${id} ${urls.join()}`),
      updatePeer: (id, urls) => calls.push(`update ${id} ${urls.join()}`),
      removePeer: (id) => calls.push(`remove ${id}`),
    },
  );
  return { calls, cluster, links };
}

describe('peer links', () => {
  it('initial members -> are connected before their conf changes are applied, and only once', () => {
    const { calls, cluster, links } = setUp();
    links.begin([member(2n, 'http://b:1'), member(3n, 'http://c:1')]);
    cluster.add(member(1n, 'http://a:1'));
    cluster.add(member(2n, 'http://b:1'));
    links.sync();
    assert.deepEqual(calls, ['add 2 http://b:1', 'add 3 http://c:1']);
  });

  it('a peer is added, updated or removed -> one transport call each; none for the local member', () => {
    const { calls, cluster, links } = setUp();
    cluster.add(member(1n, 'http://a:1'));
    links.begin([]);
    cluster.add(member(2n, 'http://b:1'));
    links.sync();
    cluster.updatePeerURLs(2n, ['http://b:2']);
    cluster.updatePeerURLs(1n, ['http://a:2']);
    links.sync();
    cluster.remove(2n);
    links.sync();
    links.sync();
    assert.deepEqual(calls, ['add 2 http://b:1', 'update 2 http://b:2', 'remove 2']);
  });

  it('an initial member that has been removed -> is not connected', () => {
    const { calls, cluster, links } = setUp();
    cluster.add(member(2n, 'http://b:1'));
    cluster.remove(2n);
    links.begin([member(2n, 'http://b:1')]);
    assert.deepEqual(calls, []);
  });
});
