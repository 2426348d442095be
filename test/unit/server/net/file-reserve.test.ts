import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { describe, it } from 'node:test';
import {
  type CallerKind,
  FileReserve,
  RESERVED_FILES_MAX,
} from '../../../../src/server/net/file-reserve.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };

/** A fake socket with descriptor `fd` that records whether it was destroyed. */
function socketOf(fd: number): Socket & { destroyed: boolean } {
  const socket = { _handle: { fd }, destroyed: false, destroy: () => (socket.destroyed = true) };
  return socket as unknown as Socket & { destroyed: boolean };
}

describe('FileReserve', () => {
  it('reserves half of a low file limit, and RESERVED_FILES_MAX of a high one', () => {
    const rows: [number | undefined, CallerKind, number][] = [
      [256, 'client', 128],
      [256, 'peer', 192],
      [4096, 'client', 4096 - RESERVED_FILES_MAX],
      [4096, 'peer', 4096 - RESERVED_FILES_MAX / 2],
    ];
    for (const [limit, callers, first] of rows) {
      const reserve = new FileReserve(limit, callers, { logger: new RecordingLogger(), clock });
      const [last, rejected] = [socketOf(first - 1), socketOf(first)];
      assert.deepEqual([reserve.admits(last), last.destroyed], [true, false]);
      assert.deepEqual([reserve.admits(rejected), rejected.destroyed], [false, true]);
    }
  });

  it('an unknown file limit or a socket without a descriptor -> admitted', () => {
    const ports = { logger: new RecordingLogger(), clock };
    assert.ok(new FileReserve(undefined, 'client', ports).admits(socketOf(1_000_000)));
    assert.ok(new FileReserve(10, 'client', ports).admits({} as Socket));
  });

  it('thousands of rejections -> one log line a second, with the suppressed count', () => {
    const logger = new RecordingLogger();
    const reserve = new FileReserve(10, 'client', { logger, clock });
    for (clock.nowMs = 0; clock.nowMs < 2500; clock.nowMs++) reserve.admits(socketOf(9));
    const error = 'too many open files: the limit of this process is 10 (ulimit -n)';
    assert.deepEqual(
      logger.lines.map(({ fields }) => fields),
      [{ error }, { error, 'not-logged-before': 999 }, { error, 'not-logged-before': 999 }],
    );
  });
});
