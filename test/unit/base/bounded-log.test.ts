import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BoundedLog, REPEATED_LINES_MAX } from '../../../src/base/bounded-log.ts';
import { RecordingLogger } from '../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../support/peer/manual-time.ts';

function bounded(linesMax?: number) {
  const time = new ManualTime();
  const logger = new RecordingLogger();
  return { time, logger, log: new BoundedLog(logger, { clock: time, scheduler: time }, linesMax) };
}

describe('bounded log', () => {
  it('logs up to REPEATED_LINES_MAX lines per message and second, without a timer', () => {
    const { time, logger, log } = bounded();
    for (let i = 0; i < REPEATED_LINES_MAX; i++) log.warn('slow', { i });
    log.error('slow');
    log.info('other');
    assert.equal(logger.lines.length, REPEATED_LINES_MAX + 2);
    assert.deepEqual(logger.lines[1], { level: 'warn', message: 'slow', fields: { i: 1 } });
    assert.equal(time.timers, 0);
  });

  it('over the limit, logs the heaviest suppressed line with counts when the second ends', () => {
    const { time, logger, log } = bounded(1);
    let made = 0;
    for (const [kind, weight] of [
      ['a', 9],
      ['a', 1],
      ['b', 3],
      ['b', 3],
      ['c', 1],
    ] as const) {
      time.advance(100);
      const fields = () => {
        made++;
        return { kind, weight };
      };
      log.repeat('warn', 'slow', { kind, weight, fields });
    }
    assert.equal(made, 3);
    time.advance(599);
    assert.equal(logger.lines.length, 1);
    time.advance(1);
    assert.equal(made, 3);
    assert.deepEqual(logger.lines[1], {
      level: 'warn',
      message: 'slow',
      fields: {
        kind: 'b',
        weight: 3,
        'not-logged-before': 3,
        'not-logged-kinds': { a: 1, b: 1, c: 1 },
      },
    });
    log.warn('slow');
    assert.equal(logger.lines.length, 3);
  });

  it('a single suppressed line is logged unchanged when the second ends', () => {
    const { time, logger, log } = bounded(1);
    for (const kind of ['a', 'b']) log.repeat('info', 'm', { kind, fields: () => ({ kind }) });
    time.advance(1000);
    assert.deepEqual(logger.lines[1], { level: 'info', message: 'm', fields: { kind: 'b' } });
  });

  it('flush and fatal log the pending summaries first', () => {
    const { time, logger, log } = bounded(1);
    for (let i = 0; i < 3; i++) log.warn('a', { i });
    log.flush();
    for (let i = 0; i < 3; i++) log.warn('b', { i });
    log.fatal('end');
    assert.deepEqual(
      logger.lines.map(({ message, fields }) => [
        message,
        fields['i'],
        fields['not-logged-before'],
      ]),
      [
        ['a', 0, undefined],
        ['a', 2, 1],
        ['b', 0, undefined],
        ['b', 2, 1],
        ['end', undefined, undefined],
      ],
    );
    assert.equal(time.timers, 0);
  });

  it('debug lines are never suppressed', () => {
    const { logger, log } = bounded(1);
    for (let i = 0; i < 3; i++) log.debug('a');
    assert.equal(logger.lines.length, 3);
  });
});
