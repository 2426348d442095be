import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PauseDetector } from '../../../../../src/base/pause-detector.ts';
import type { HealthConditions } from '../../../../../src/member/runtime/health/conditions.ts';
import { DiskHealth } from '../../../../../src/member/runtime/health/disk-health.ts';
import { TickClock } from '../../../../../src/member/runtime/health/tick-clock.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

function setUp(backlogPosition: () => number | undefined = () => 1) {
  let busy = {};
  let nowMs = 0;
  const conditions: HealthConditions = {};
  const logger = new RecordingLogger();
  const syncs = { count: 0, sum: 0 };
  let cpuMs = 0;
  const monotonicMs = () => nowMs;
  const pauses = new PauseDetector({ monotonicMs, cpuMs: () => cpuMs });
  pauses.tick(100);
  const ticks = new TickClock(100, {
    monotonicMs,
    pausedMsSince: (ms) => pauses.pausedMsSince(ms),
  });
  const idle = { WAL: undefined, apply: undefined, backend: undefined, read: undefined };
  const positions = () => ({ ...idle, backlog: backlogPosition(), ...busy });
  const detector = new DiskHealth(
    { electionTimeoutMs: 1000, electionTicks: 10 },
    { positions, syncs, ticks, conditions, logger },
  );
  const tick = (count: number, stages = {}, intervalMs = 100, cpuShare = 0) => {
    busy = stages;
    for (let i = 0; i < count; i++) {
      nowMs += intervalMs;
      cpuMs += cpuShare * intervalMs;
      pauses.tick(100);
      ticks.tick();
      detector.tick();
    }
    return conditions.stall;
  };
  return { detector, syncs, logger, tick };
}

describe('disk health', () => {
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

  it('recentWaitMs keeps a wait for two election timeouts', () => {
    const { detector, tick } = setUp();
    tick(8, { backend: 1 });
    tick(19);
    assert.equal(detector.recentWaitMs, 700);
    tick(1);
    assert.equal(detector.recentWaitMs, 0);
  });

  it('HEALTH-I1: a pause is no stall, and the disk keeps the rest of its time', () => {
    const { tick } = setUp();
    tick(5, { WAL: 1 });
    assert.equal(tick(1, { WAL: 1 }, 60_000), undefined);
    assert.equal(tick(4, { WAL: 1 }), undefined);
    assert.equal(tick(1, { WAL: 1 }), 'WAL has made no progress for 1s');
  });

  it('HEALTH-I1: a process that gets almost no CPU time does not blame its disk', () => {
    assert.equal(setUp().tick(7, { WAL: 1 }, 1500, 0.002), undefined);
  });

  it('HEALTH-I1: an fsync that spans a pause is no sample', () => {
    const { detector, syncs, tick } = setUp();
    tick(4);
    tick(1, {}, 13_000);
    Object.assign(syncs, { count: 2, sum: 13 });
    tick(5);
    Object.assign(syncs, { count: 3, sum: 13.125 });
    tick(5);
    assert.deepEqual(detector.syncsMs, [125]);
  });

  it('HEALTH-I1: a busy process notices a stall after two ticks, not ten', () => {
    const { tick } = setUp();
    assert.equal(tick(2, { WAL: 1 }, 1500, 0.25), undefined);
    assert.equal(tick(1, { WAL: 1 }, 1500, 0.25), 'WAL has made no progress for 1.5s');
  });

  it('samples the mean fsync latency, or the wait for one that hangs, for ten seconds of writing', () => {
    const { detector, syncs, tick } = setUp();
    Object.assign(syncs, { count: 4, sum: 0.5 });
    tick(50);
    assert.deepEqual(detector.syncsMs, [125]);
    tick(15, { WAL: 1 });
    assert.deepEqual(detector.syncsMs, [125, 900, 1400]);
    tick(95, { WAL: 1 });
    assert.deepEqual([detector.syncsMs.length, detector.syncsMs[0]], [20, 1400]);
  });
});
