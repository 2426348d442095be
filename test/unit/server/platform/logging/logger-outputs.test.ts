import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { writeLastLines } from '../../../../../src/server/platform/logging/last-lines.ts';
import { openLogger } from '../../../../../src/server/platform/logging/logger.ts';
import {
  openLogOutputs,
  PIPE_WAITING_BYTES_MAX,
  PIPE_WAITS_MAX,
  PipeOutput,
} from '../../../../../src/server/platform/logging/logger-outputs.ts';
import { until } from '../../../../support/peer/manual-time.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcd-ts-log-'));
after(() => rmSync(folder, { recursive: true }));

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
  it('every file gets each line, behind what it holds', () => {
    const [a, b] = [join(folder, 'a.log'), join(folder, 'b.log')];
    writeFileSync(a, 'before\n');
    const sink = openLogOutputs([a, b]);
    sink('one\n');
    sink('two é\n');
    assert.equal(readFileSync(a, 'utf8'), 'before\none\ntwo é\n');
    assert.equal(readFileSync(b, 'utf8'), 'one\ntwo é\n');
  });

  it('a fatal line is in the file when the logger returns', async () => {
    const path = join(folder, 'sync.log');
    const logger = await openLogger({ ...PLAIN, logOutputs: [path] });
    logger.fatal('last words');
    assert.match(readFileSync(path, 'utf8'), /^\{"level":"fatal",.*"msg":"last words"\}\n$/);
  });

  it('the log thread cannot open its file -> LogOutputError', async () => {
    const logOutputs = [join(folder, 'missing', 'a.log')];
    await assert.rejects(openLogger({ ...PLAIN, logOutputs }), { name: 'LogOutputError' });
  });

  it('no outputs: the log is discarded', () => {
    const module = new URL('../../../../../src/server/platform/logging/logger.js', import.meta.url);
    const printed = (logOutputs: string[]): string => {
      const options = JSON.stringify({ ...PLAIN, logOutputs });
      const script = `import('${module.href}').then(async (m) => (await m.openLogger(${options})).info('line'))`;
      return spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' }).output.join('');
    };
    assert.match(printed(['stderr']), /"msg":"line"/);
    assert.equal(printed([]), '');
  });

  it('a file that cannot be opened -> LOG_OUTPUT', () => {
    const path = join(folder, 'none', 'x.log');
    assert.throws(() => openLogOutputs([path]), {
      code: 'LOG_OUTPUT',
      message: new RegExp(`^open sink "${path}": ENOENT`),
    });
  });
});

/** A pipe that has room for `room` bytes, and its reader. */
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
  it('a full pipe -> the call returns; the lines come in order when there is room', async () => {
    const { state, write } = pipe(3);
    write('one\n');
    write('two\n');
    assert.equal(state.text, 'one');
    state.room = Infinity;
    await until(() => state.text === 'one\ntwo\n', 'the rest');
    write('three\n');
    assert.equal(state.text, 'one\ntwo\nthree\n');
  });

  it('the end of the process -> waits for the reader, PIPE_WAITS_MAX times at most', () => {
    const { state, write } = pipe(0);
    write('one\n');
    state.calls = 0;
    writeLastLines();
    assert.equal(state.calls, PIPE_WAITS_MAX);
    write('two\n');
    state.room = Infinity;
    writeLastLines();
    assert.equal(state.text, 'two\n');
  });

  it('beyond PIPE_WAITING_BYTES_MAX -> lines are dropped', () => {
    const { state, write } = pipe(0);
    const long = 'x'.repeat(PIPE_WAITING_BYTES_MAX);
    write(long);
    write('dropped');
    state.room = Infinity;
    writeLastLines();
    assert.equal(state.text.length, long.length);
  });

  it('a closed pipe costs the line at once, and nothing else', () => {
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
