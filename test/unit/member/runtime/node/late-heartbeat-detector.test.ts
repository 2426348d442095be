import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LateHeartbeatDetector } from '../../../../../src/member/runtime/node/late-heartbeat-detector.ts';
import { Message, MessageType } from '../../../../../src/pb/index.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

function setUp() {
  let nowMs = 0;
  const logger = new RecordingLogger();
  const clock = { monotonicMs: () => nowMs, pausedMsSince: () => 0, wallMs: () => 0 };
  const detector = new LateHeartbeatDetector(100, { clock, logger });
  const sendAt = (ms: number, type: MessageType, ...members: bigint[]): void => {
    nowMs = ms;
    detector.sent(members.map((to) => Message.create({ type, to })));
  };
  return { detector, logger, sendAt };
}

const { MsgHeartbeat, MsgApp } = MessageType;

describe('late heartbeat detector', () => {
  it('a gap of more than two heartbeat intervals -> counted for each peer, and logged', () => {
    const { detector, logger, sendAt } = setUp();
    sendAt(0, MsgHeartbeat, 2n, 3n);
    sendAt(200, MsgHeartbeat, 2n, 3n);
    assert.equal(detector.late, 0);
    sendAt(401, MsgHeartbeat, 2n, 0xabn);
    assert.equal(detector.late, 1);
    sendAt(402, MsgHeartbeat, 3n);
    assert.equal(detector.late, 2);
    const [first] = logger.lines;
    assert.match(first?.message ?? '', /leader failed to send out heartbeat on time/);
    assert.equal(first?.fields['exceeded-duration'], '1ms');
  });

  it('other messages -> are ignored; a new leader -> earlier heartbeats are forgotten', () => {
    const { detector, sendAt } = setUp();
    sendAt(0, MsgHeartbeat, 2n);
    sendAt(150, MsgApp, 2n);
    sendAt(201, MsgHeartbeat, 2n);
    assert.equal(detector.late, 1);
    detector.reset();
    sendAt(5000, MsgHeartbeat, 2n);
    assert.equal(detector.late, 1);
  });
});
