import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { openJournal } from '../../../../../src/server/platform/logging/journal-output.ts';
import { makeLogger } from '../../../../../src/server/platform/logging/logger.ts';
import { until } from '../../../../support/until.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-journal-'));
after(() => rmSync(directory, { recursive: true }));

/** A fake journald socket that records what it receives. */
async function journal(name: string) {
  const path = join(directory, name);
  const received = { text: '', socket: undefined as Socket | undefined };
  const server = createServer((socket) => {
    received.socket = socket.unref();
    socket.on('data', (bytes) => {
      received.text += bytes.toString();
    });
  });
  server.listen(path);
  await once(server, 'listening');
  server.unref();
  return { path, received, server };
}

describe('journal-output', () => {
  it('sends the stream header, then each line with its syslog priority', async () => {
    const { path, received, server } = await journal('json');
    const logger = makeLogger({ level: 'debug', format: 'json' }, await openJournal(path), () => 0);
    logger.debug('a');
    logger.info('b', { error: new Error('x\ny') });
    logger.warn('c');
    logger.error('d');
    logger.fatal('e');
    await until('the last line', () => received.text.includes('"e"'));
    const [name = '', ...lines] = received.text.split('\n');
    assert.match(name, /^(journal-output\.test|all-unit)(\.ts)?$/);
    assert.deepEqual(lines.slice(0, 6), ['', '6', '1', '0', '0', '0']);
    assert.deepEqual(
      lines.slice(6).map((line) => line.replace(/^(<\d>\{"level":"\w+").*/, '$1')),
      [
        '<7>{"level":"debug"',
        '<6>{"level":"info"',
        '<4>{"level":"warn"',
        '<3>{"level":"error"',
        '<2>{"level":"fatal"',
        '',
      ],
    );
    received.socket?.destroy();
    server.close();
  });

  it('prefixes every line of a multi-line console message with the priority', async () => {
    const { path, received, server } = await journal('console');
    const sink = await openJournal(path);
    makeLogger({ level: 'info', format: 'console' }, sink, () => 0).error('one\ntwo');
    await until('the last line', () => received.text.endsWith('two\n'));
    const lines = received.text.split('\n').slice(7);
    assert.match(lines[0] ?? '', /^<3>[^\t]+\terror\t[^\t]+\tone$/);
    assert.deepEqual(lines.slice(1), ['<3>two', '']);
    received.socket?.destroy();
    server.close();
  });

  it('no journal -> LOG_OUTPUT', async () => {
    await assert.rejects(openJournal(join(directory, 'none')), {
      code: 'LOG_OUTPUT',
      message: /^can't find journal \(connect ENOENT /,
    });
  });
});
