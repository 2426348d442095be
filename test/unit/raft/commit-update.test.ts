import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Message, MessageType } from '../../../src/pb/index.ts';
import { payload } from '../../support/core/raft/entries.ts';
import { Network } from '../../support/core/raft/network.ts';

for (const isProbed of [false, true])
  it(`RAFT-I17: the only acknowledgement is lost${isProbed ? ', and the leader probes' : ''} -> one heartbeat recovers it`, (t) => {
    const network = new Network(3);
    const { raft } = network.elect(1n);
    const lost = new Set<Message>();
    const { mock } = t.mock.method(network, 'drops', (message: Message) => {
      if (message.from === 3n && message.type === MessageType.MsgAppResp) lost.add(message);
      return lost.has(message);
    });
    raft.propose([payload('a')]);
    network.settle();
    assert.deepEqual(
      [lost.size, network.member(3n).raft.commitIndex, raft.progressOf(3n)?.match],
      [1, 2, 1],
    );
    mock.restore();
    if (isProbed) raft.reportUnreachable(3n);
    raft.tick();
    network.settle();
    assert.deepEqual([raft.progressOf(3n)?.match, raft.progressOf(3n)?.state], [2, 'replicate']);
  });
