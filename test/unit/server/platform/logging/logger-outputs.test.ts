import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { flushLogs } from '../../../../../src/server/platform/logging/last-lines.ts';
import { openLogger } from '../../../../../src/server/platform/logging/logger.ts';
import {
  openLogOutputs,
  PIPE_WAITING_BYTES_MAX,
  PIPE_WAITS_MAX,
  PipeOutput,
} from '../../../../../src/server/platform/logging/logger-outputs.ts';
import { moduleUrl } from '../../../../support/project.ts';
import { until } from '../../../../support/until.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-log-'));
after(() => rmSync(directory, { recursive: true }));

const PLAIN = {
  logLevel: 'info',
  logFormat: 'json',
  logRotation: undefined,
  auditLog: undefined,
} as const;

function fullPipe(): Error {
  return Object.assign(new Error('EAGAIN'), { code: 'EAGAIN' });
}

describe('logger-outputs: files', () => {
  it('appends each line to every file', () => {
    const [a, b] = [join(directory, 'a.log'), join(directory, 'b.log')];
    writeFileSync(a, 'before\n');
    const sink = openLogOutputs([a, b]);
    sink('one\n');
    sink('two é\n');
    assert.equal(readFileSync(a, 'utf8'), 'before\none\ntwo é\n');
    assert.equal(readFileSync(b, 'utf8'), 'one\ntwo é\n');
  });

  it('a fatal line is in the file when the logger returns', async () => {
    const path = join(directory, 'sync.log');
    const logger = await openLogger({ ...PLAIN, logOutputs: [path] });
    logger.fatal('last words');
    assert.match(readFileSync(path, 'utf8'), /^\{"level":"fatal",.*"msg":"last words"\}\n$/);
  });

  it('the log thread cannot open its file -> LogOutputError', async () => {
    const logOutputs = [join(directory, 'missing', 'a.log')];
    await assert.rejects(openLogger({ ...PLAIN, logOutputs }), { name: 'LogOutputError' });
  });

  it('no outputs: the log is discarded', () => {
    const module = moduleUrl('src/server/platform/logging/logger');
    const printed = (logOutputs: string[]): string => {
      const options = JSON.stringify({ ...PLAIN, logOutputs });
      const script = `import('${module.href}').then(async (m) => (await m.openLogger(${options})).info('line'))`;
      return spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' }).output.join('');
    };
    assert.match(printed(['stderr']), /"msg":"line"/);
    assert.equal(printed([]), '');
  });

  it('a file that cannot be opened -> LOG_OUTPUT', () => {
    const path = join(directory, 'none', 'x.log');
    assert.throws(() => openLogOutputs([path]), {
      code: 'LOG_OUTPUT',
      message: new RegExp(`^open sink "${path}": ENOENT`),
    });
  });
});

/** A fake pipe that accepts `room` bytes, then throws EAGAIN. */
function pipe(room: number) {
  const state = { room, text: '', calls: 0 };
  const output = new PipeOutput((rest) => {
    state.calls++;
    if (state.room === 0) throw fullPipe();
    const taken = rest.subarray(0, state.room);
    state.room -= taken.length;
    state.text += new TextDecoder().decode(taken);
    return taken.length;
  });
  return { state, write: (line: string) => output.write(new TextEncoder().encode(line)) };
}

describe('logger-outputs: pipes', () => {
  it('a full pipe does not block, and gets the queued lines in order later', async () => {
    const { state, write } = pipe(3);
    write('one\n');
    write('two\n');
    assert.equal(state.text, 'one');
    state.room = Infinity;
    await until('the rest', () => state.text === 'one\ntwo\n');
    write('three\n');
    assert.equal(state.text, 'one\ntwo\nthree\n');
  });

  it('at exit, retries a full pipe at most PIPE_WAITS_MAX times', () => {
    const { state, write } = pipe(0);
    write('one\n');
    state.calls = 0;
    flushLogs();
    assert.equal(state.calls, PIPE_WAITS_MAX);
    write('two\n');
    state.room = Infinity;
    flushLogs();
    assert.equal(state.text, 'two\n');
  });

  it('beyond PIPE_WAITING_BYTES_MAX -> lines are dropped', () => {
    const { state, write } = pipe(0);
    const long = 'x'.repeat(PIPE_WAITING_BYTES_MAX);
    write(long);
    write('dropped');
    state.room = Infinity;
    flushLogs();
    assert.equal(state.text.length, long.length);
  });

  it('a closed pipe drops the line without retrying or throwing', () => {
    let calls = 0;
    const output = new PipeOutput(() => {
      calls++;
      throw Object.assign(new Error('EPIPE'), { code: 'EPIPE' });
    });
    output.write(Uint8Array.of(1, 2));
    output.write(Uint8Array.of(3));
    assert.equal(calls, 2);
  });
});
