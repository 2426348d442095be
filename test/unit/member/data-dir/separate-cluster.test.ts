import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messageOf } from '../../../../src/base/error-text.ts';
import { checkNotSeparate } from '../../../../src/member/data-dir/separate-cluster.ts';
import { LogFiles, type LogShape, memberOf } from '../../../support/server/log-files.ts';

type Settings = Partial<Parameters<typeof checkNotSeparate>[0]>;

function outcome(shape: LogShape, settings: Settings): string {
  const disk = new LogFiles().write('/wal', shape);
  const config = {
    initialCluster: 'a=http://a:2380,b=http://b:2380',
    initialClusterState: 'new' as const,
    forceNewCluster: false,
    dataDir: '/data',
    walDir: '/wal',
  };
  try {
    checkNotSeparate({ ...config, ...settings }, disk.read('/wal'), disk);
  } catch (error) {
    assert.match(messageOf(error), /separate cluster of one member/);
    return 'refuses';
  }
  return disk.logger.lines.length > 0 ? 'warns' : 'starts';
}

const [add, remove] = [
  ['ConfChangeAddNode', memberOf(2n)],
  ['ConfChangeRemoveNode', memberOf(2n)],
] as const;
const update = (url: string): LogShape => ({
  changes: [['ConfChangeUpdateNode', memberOf(1n, url)]],
});

describe('STORAGE-I21: a sole member with the flags of a new cluster of several', () => {
  const cases: [string, LogShape, Settings, string][] = [
    ['it bootstrapped alone', { writes: 'ab' }, {}, 'refuses'],
    ['its URL was changed to another that is not listed', update('http://c:2380'), {}, 'refuses'],
    ['its URL was changed to a listed one', update('http://a:2380'), {}, 'warns'],
    ['it was restored', { isRestored: true }, {}, 'warns'],
    ['the cluster has shrunk', { added: [1n, 2n], changes: [remove] }, {}, 'starts'],
    ['the cluster has grown', { changes: [add] }, {}, 'starts'],
    ['the cluster has grown and shrunk', { changes: [add, remove] }, {}, 'starts'],
    ['it has just joined', { member: 2n, added: [1n] }, {}, 'starts'],
    ['the state is existing', {}, { initialClusterState: 'existing' }, 'starts'],
    ['--force-new-cluster', {}, { forceNewCluster: true }, 'starts'],
    [
      'the flag names one member with two URLs',
      {},
      { initialCluster: 'a=http://a:1,a=http://a:2' },
      'starts',
    ],
    ['the flag is invalid', {}, { initialCluster: 'a=a,b=b' }, 'starts'],
  ];
  for (const [name, shape, settings, expected] of cases)
    it(`${name} -> ${expected}`, () => assert.equal(outcome(shape, settings), expected));
});
