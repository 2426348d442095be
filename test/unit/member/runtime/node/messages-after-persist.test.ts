import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MessagesAfterPersist } from '../../../../../src/member/runtime/node/messages-after-persist.ts';
import { Message } from '../../../../../src/pb/index.ts';

function setUp() {
  const sent: number[] = [];
  const queue = new MessagesAfterPersist({
    send: (messages) => sent.push(...messages.map(({ index }) => index)),
  });
  const add = (number: number, isWritten: boolean, ...indexes: number[]): void => {
    const messagesAfterPersist = indexes.map((index) => Message.create({ index }));
    queue.add({ number, messagesAfterPersist }, isWritten);
  };
  return { sent, queue, add };
}

describe('messages after persist', () => {
  it('NODE-I12: a Ready with a WAL write -> its messages are sent in order once it is persisted', () => {
    const { sent, queue, add } = setUp();
    add(1, true, 1, 2);
    add(2, true, 3);
    assert.deepEqual(sent, []);
    queue.persisted(1);
    assert.deepEqual(sent, [1, 2]);
    queue.persisted(2);
    assert.deepEqual(sent, [1, 2, 3]);
  });

  it('NODE-I12: a Ready without a WAL write -> its messages wait for all earlier writes', () => {
    const { sent, queue, add } = setUp();
    add(1, false, 1);
    assert.deepEqual(sent, [1], 'no write is in flight');
    add(2, true);
    add(3, false, 2);
    assert.deepEqual(sent, [1]);
    queue.persisted(2);
    assert.deepEqual(sent, [1, 2]);
  });

  it('a write hangs -> only the last of the repeated responses is held', () => {
    const { sent, queue, add } = setUp();
    add(1, true, 1);
    for (let number = 2; number <= 1000; number++) add(number, false, number);
    queue.persisted(1);
    assert.deepEqual(sent, [1000]);
  });
});
