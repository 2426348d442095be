import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvariantError } from '../../../../../src/base/assert.ts';
import { LOG_LEVELS } from '../../../../../src/member/config/log-options.ts';
import {
  type LogStyle,
  makeLogger,
  SAME_LINES_MAX,
} from '../../../../../src/server/platform/logging/logger.ts';
import { zapTime } from '../../../../../src/server/platform/logging/zap-time.ts';

const NOON_MS = Date.UTC(2026, 10, 20, 12, 34, 56, 789);

function recorded(style: Partial<LogStyle> = {}) {
  const lines: string[] = [];
  const sink = (line: string): void => void lines.push(line);
  const logger = makeLogger({ level: 'info', format: 'json', ...style }, sink, () => NOON_MS);
  return { logger, lines };
}

const STAMP = zapTime(NOON_MS);

describe('logger: json', () => {
  it('writes one line with level, ts, caller and msg, followed by the fields', () => {
    const { logger, lines } = recorded();
    logger.info('ready to serve', { address: '127.0.0.1:2379', 'took-ms': 1.5, ok: true });
    assert.deepEqual(lines, [
      `{"level":"info","ts":"${STAMP}","caller":"etcd-ts","msg":"ready to serve",` +
        '"address":"127.0.0.1:2379","took-ms":1.5,"ok":true}\n',
    ]);
  });

  it('named() sets the caller field', () => {
    const { logger, lines } = recorded();
    logger.named('mvcc').named('wal').warn('slow');
    assert.match(lines[0] ?? '', /"caller":"wal","msg":"slow"}\n$/);
  });

  const fields: readonly (readonly [string, unknown, string])[] = [
    ['a bigint', 2n ** 64n - 1n, '18446744073709551615'],
    ['bigints inside', { ids: [1n, 2n ** 63n] }, '{"ids":[1,9223372036854775808]}'],
    ['an error', new InvariantError('why "so"'), '"why \\"so\\""'],
    ['a list', ['a', 1], '["a",1]'],
    ['null', null, 'null'],
    ['a line feed', 'a\nb', '"a\\nb"'],
  ];
  for (const [what, value, json] of fields) {
    it(`${what} -> ${json}`, () => {
      const { logger, lines } = recorded();
      logger.info('m', { value });
      const head = `{"level":"info","ts":"${STAMP}","caller":"etcd-ts","msg":"m",`;
      assert.deepEqual(lines, [`${head}"value":${json}}\n`]);
    });
  }

  it('a field that is undefined is left out', () => {
    const { logger, lines } = recorded();
    logger.info('m', { gone: undefined });
    assert.match(lines[0] ?? '', /"msg":"m"}\n$/);
  });
});

describe('logger: repeated lines', () => {
  it('suppresses repeats beyond SAME_LINES_MAX, and logs their count before a fatal line', () => {
    const { logger, lines } = recorded();
    const rpc = logger.named('rpc');
    for (let i = 0; i < SAME_LINES_MAX + 3; i++) rpc.warn('m', { i });
    assert.equal(lines.length, SAME_LINES_MAX);
    logger.warn('m');
    logger.fatal('end');
    assert.match(lines.at(-2) ?? '', /"caller":"rpc","msg":"m","i":102,"not-logged-before":2}\n$/);
    assert.match(lines.at(-1) ?? '', /"msg":"end"/);
  });
});

describe('logger: levels', () => {
  for (const [rank, level] of LOG_LEVELS.entries()) {
    it(`level ${level} omits less severe lines`, () => {
      const { logger, lines } = recorded({ level });
      for (const each of ['debug', 'info', 'warn', 'error', 'fatal'] as const) logger[each]('m');
      const written = lines.map((line) => /"level":"(\w+)"/.exec(line)?.[1]);
      const expected = LOG_LEVELS.slice(rank).filter((each) => !each.endsWith('panic'));
      assert.deepEqual(written, expected);
    });
  }
});

describe('logger: console', () => {
  it('separates columns with tabs, and adds spaces to the JSON outside strings', () => {
    const { logger, lines } = recorded({ format: 'console' });
    logger.named('wal').error('a "b":c,d', { x: 'p:q,"r"', list: [1, 2n ** 60n], o: { a: 1 } });
    const fields = '{"x": "p:q,\\"r\\"", "list": [1, 1152921504606846976], "o": {"a": 1}}';
    assert.deepEqual(lines, [`${STAMP}\terror\twal\ta "b":c,d\t${fields}\n`]);
  });

  it('without fields there is no fifth column', () => {
    const { logger, lines } = recorded({ format: 'console' });
    logger.info('m');
    assert.deepEqual(lines, [`${STAMP}\tinfo\tetcd-ts\tm\n`]);
  });
});

describe('logger: time', () => {
  const times: readonly (readonly [number, string])[] = [
    [0, '2026-11-20T12:34:56.789000Z'],
    [330, '2026-11-20T18:04:56.789000+0530'],
    [-210, '2026-11-20T09:04:56.789000-0330'],
    [720, '2026-11-21T00:34:56.789000+1200'],
  ];
  for (const [offsetMinutes, text] of times) {
    it(`${offsetMinutes} minutes from UTC -> ${text}`, () =>
      assert.equal(zapTime(NOON_MS, offsetMinutes), text));
  }
});
