import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { HealthConditions } from '../../../../../src/server/member/health-conditions.ts';
import { StallDetector } from '../../../../../src/server/member/stall/stall-detector.ts';
import { RecordingLogger } from '../../../../support/recording-logger.ts';

function setUp(backlogPosition: () => number | undefined = () => 1) {
  let busy = {};
  const conditions: HealthConditions = {};
  const logger = new RecordingLogger();
  const positions = () => ({ WAL: undefined, apply: undefined, backend: undefined, ...busy });
  const detector = new StallDetector(
    { heartbeatIntervalMs: 100, electionTicks: 10 },
    { positions, backlogPosition, conditions, logger },
  );
  const tick = (count: number, stages = {}) => {
    busy = stages;
    for (let i = 0; i < count; i++) detector.tick();
    return conditions.stall;
  };
  return { detector, conditions, logger, tick };
}

describe('stall detector', () => {
  it('NODE-I32: neither an idle stage nor a slow one that makes progress is stalled', () => {
    const { tick } = setUp();
    assert.equal(tick(100), undefined);
    for (let at = 0; at < 20; at++) assert.equal(tick(10, { WAL: at, apply: at }), undefined);
  });

  for (const [stage, seconds] of [
    ['WAL', 1],
    ['apply', 1],
    ['backend', 2],
  ] as const) {
    it(`NODE-I32: ${stage} is stalled after ${seconds} s without progress, until it makes some`, () => {
      const { detector, tick } = setUp();
      assert.equal(tick(10 * seconds, { [stage]: 5 }), undefined);
      assert.equal(tick(1, { [stage]: 5 }), `${stage} has made no progress for ${seconds}s`);
      assert.equal(detector.blocksApply, stage !== 'backend');
      assert.equal(tick(1, { [stage]: 6 }), undefined);
    });
  }

  it('a stalled WAL does not block apply while entries are applied, or none waits', () => {
    let applied = 0;
    for (const backlogPosition of [() => applied++, () => undefined]) {
      const { detector, tick } = setUp(backlogPosition);
      assert.equal(tick(11, { WAL: 5 }), 'WAL has made no progress for 1s');
      assert.equal(detector.blocksApply, false);
    }
  });

  it('logs a stall every five seconds, and its end', () => {
    const { logger, tick } = setUp();
    tick(121, { WAL: 1 });
    tick(5);
    assert.deepEqual(
      logger.lines.map(({ level, fields }) => `${level} ${String(fields?.['duration'])}`),
      ['warn 1s', 'warn 6s', 'warn 11s', 'info 12s'],
    );
  });

  it('recentWaitMs keeps a wait for two election timeouts; Infinity if the state may have diverged', () => {
    const { detector, conditions, tick } = setUp();
    tick(8, { backend: 1 });
    tick(19);
    assert.equal(detector.recentWaitMs, 700);
    tick(1);
    assert.equal(detector.recentWaitMs, 0);
    conditions.state = 'disputed';
    assert.equal(detector.recentWaitMs, Infinity);
  });
});
