import assert from 'node:assert/strict';
import fs, { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { logRotation } from '../../../../../src/member/config/log-rotation.ts';
import {
  AUDIT_WAITING_BYTES_MAX,
  AuditFile,
} from '../../../../../src/server/platform/logging/audit-file.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-audit-'));
after(() => rmSync(directory, { recursive: true }));
const ROTATION = logRotation('{}');

describe('AuditFile', () => {
  it('writes lines in order to a file with mode 0600, and flushes on close', async () => {
    const path = join(directory, 'a.log');
    const file = new AuditFile(path, ROTATION, new RecordingLogger());
    for (let i = 0; i < 100; i++) file.write(`${i}\n`);
    await file.close();
    const expected = Array.from({ length: 100 }, (_, i) => `${i}\n`).join('');
    assert.equal(readFileSync(path, 'utf8'), expected);
    assert.equal(statSync(path).mode & 0o777, 0o600);
  });

  it('RECORDS-I7: a run without a stop -> the next marks a gap, on a line of its own', async () => {
    const path = join(directory, 'runs.log');
    const logger = new RecordingLogger();
    for (const end of ['stop', 'stop', 'crash', 'crash in a line', 'stop']) {
      const file = new AuditFile(path, ROTATION, logger);
      file.markStart();
      if (end === 'stop') file.markStop();
      if (end === 'crash in a line') file.write('{"cut');
      await file.close();
      file.write('after the close\n');
    }
    assert.equal(
      readFileSync(path, 'utf8').replaceAll(/\{"ts":"[^"]+","event":"(\w+)"\}\n/g, '$1 '),
      'start stop start stop start gap start {"cut\ngap start stop ',
    );
  });

  it('rotates a full file, keeping its mode and losing no lines', async () => {
    const path = join(directory, 'full.log');
    const file = await AuditFile.open(
      path,
      { ...ROTATION, fileBytesMax: 8 },
      new RecordingLogger(),
    );
    for (const line of ['first\n', 'second\n']) file.write(line);
    await file.close();
    const names = readdirSync(directory)
      .filter((name) => name.startsWith('full'))
      .sort();
    assert.deepEqual(
      names.map((name) => readFileSync(join(directory, name), 'utf8')),
      ['first\n', 'second\n'],
    );
    assert.equal(statSync(path).mode & 0o777, 0o600);
  });

  it('RECORDS-I3: a full queue drops lines, records their count and logs once', async () => {
    const path = join(directory, 'b.log');
    const logger = new RecordingLogger();
    const file = new AuditFile(path, ROTATION, logger);
    file.write('first\n');
    file.write(`${'x'.repeat(AUDIT_WAITING_BYTES_MAX)}\n`);
    file.write('lost\nlost\n');
    file.write('lost\n');
    await file.close();
    const lines = readFileSync(path, 'utf8').split('\n');
    assert.deepEqual(
      [lines[0], lines[1], lines[2]?.length],
      ['first', '{"lost":3}', AUDIT_WAITING_BYTES_MAX],
    );
    assert.deepEqual(
      logger.lines.map(({ message, fields }) => [message, fields]),
      [['lines of the audit log are lost', { error: 'the disk is too slow' }]],
    );
  });

  it('RECORDS-I3: a full disk logs one error and does not throw', async () => {
    const logger = new RecordingLogger();
    const file = new AuditFile('/dev/full', ROTATION, logger);
    for (const line of ['a\n', 'b\n', 'c\n']) {
      file.write(line);
      await setTimeout(5);
    }
    await file.close();
    assert.equal(logger.lines.length, 1);
    assert.match(String(logger.lines[0]?.fields['error']), /^ENOSPC/);
  });

  it('RECORDS-I3: wherever writes break off, each line is either intact or counted', async (t) => {
    let [text, freeBytes, isIdle] = ['', 0, false];
    type Done = (error: Error | null, written: number) => void;
    const write = t.mock.method(fs, 'write', (_fd: number, bytes: Buffer, done: Done) => {
      const written = Math.min(freeBytes, bytes.length);
      text += bytes.toString('utf8', 0, written);
      freeBytes -= written;
      done(written === 0 ? new Error('ENOSPC') : null, written);
      isIdle = true;
    });
    syncBuiltinESMExports();
    t.after(() => {
      write.mock.restore();
      syncBuiltinESMExports();
    });
    const file = new AuditFile(join(directory, 'partial.log'), ROTATION, new RecordingLogger());
    const writeTwoLines = async (bytes: number): Promise<void> => {
      [freeBytes, isIdle] = [bytes, false];
      file.write('{}\n{}\n');
      for (;;) {
        await setImmediate();
        if (isIdle) return;
      }
    };
    for (let first = 0; first <= 6; first++) {
      for (let second = 0; second <= 18; second++) {
        text = '';
        for (const bytes of [first, second, Infinity]) await writeTwoLines(bytes);
        const lines = [...text.matchAll(/^\{(?:"lost":(\d+))?\}$/gm)];
        assert.equal(
          lines.reduce((sum, [, lost]) => sum + Number(lost ?? 1), 0),
          6,
          text,
        );
        assert.doesNotMatch(text, /\n\n/);
      }
    }
    await file.close();
  });
});
