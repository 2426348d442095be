import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { REPEATED_LINES_MAX } from '../../../../../src/base/bounded-log.ts';
import { RejectionLog } from '../../../../../src/server/net/tls/rejection-log.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';

function rejections(endpoint: 'client' | 'peer') {
  const time = new ManualTime();
  const logger = new RecordingLogger();
  return {
    time,
    logger,
    log: new RejectionLog(endpoint, { logger, clock: time, scheduler: time }),
  };
}

describe('RejectionLog', () => {
  it('over REPEATED_LINES_MAX in a second -> suppressed, then logged as a count', () => {
    const { time, logger, log } = rejections('peer');
    const rejection = { remoteAddress: '127.0.0.1:1', error: 'no' };
    for (let count = 0; count < REPEATED_LINES_MAX + 7; count++) log.add(rejection);
    assert.equal(logger.lines.length, REPEATED_LINES_MAX);
    time.advance(1000);
    log.add(rejection);
    const fields = { 'remote-addr': '127.0.0.1:1', 'server-name': '', error: 'no' };
    const message = 'rejected connection on peer endpoint';
    assert.deepEqual(logger.lines.slice(REPEATED_LINES_MAX), [
      { level: 'warn', message, fields: { ...fields, 'not-logged-before': 6 } },
      { level: 'warn', message, fields },
    ]);
  });

  it('aborted handshakes are logged at debug level, and suppress no warnings', () => {
    const { logger, log } = rejections('client');
    for (let count = 0; count < REPEATED_LINES_MAX; count++) {
      log.add({ remoteAddress: '', error: 'EOF', isAborted: true });
    }
    log.add({ remoteAddress: '127.0.0.1:1', error: 'no' });
    const levels = new Set(logger.lines.map(({ level }) => level));
    assert.deepEqual([...levels], ['debug', 'warn']);
  });
});
