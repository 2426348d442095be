/** The tools that an operator uses after a mistake, on one member with an audit log. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import {
  ETCDCTL_TIMEOUTS,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

it('diff shows what has changed, undo who changed it, and defrag erases a value', {
  skip: liveSkipReason('etcdctl'),
}, async (t) => {
  const folder = temporaryFolder();
  const flags = [`--audit-log-path=${folder}/audit.log`, '--audit-log-scope=changes'];
  const member = await MemberProcess.start({ kind: 'etcd-ts', folder, flags });
  const client = grpcClient(member.endpoint);
  t.after(() => (client.close(), member.dispose()));
  const at = `--endpoints=${member.endpoint}`;
  const ctl = async (...words: string[]): Promise<void> => {
    const { code, stderr } = await run(realTool('etcdctl') ?? '', [
      at,
      ...ETCDCTL_TIMEOUTS,
      ...words,
    ]);
    assert.equal(code, 0, stderr);
  };
  const utl = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await etcdutlTs(...words, at);
    return `${code} ${stdout}${stderr}`;
  };
  const [key, file] = [Buffer.from('/a\0k'), join(folder, 'saved.db')];
  await KV.put(client, Buffer.from('large'), Buffer.alloc(500_000));
  await KV.put(client, key, Buffer.from('the-secret'));
  await ctl('snapshot', 'save', file);
  const time = `--to-time=${new Date().toISOString()}`;
  await sleep(2);
  await call(client, '/etcdserverpb.KV/DeleteRange', { key });

  assert.match(await utl('diff', file), /^0 [^]*different: 0\n.*is at revision 4.*add --current/);
  assert.match(await utl('diff', file, '--current'), /^1 \/a\\x00k: different existence/);
  const preview =
    /^0 revision 4: 0 written, 1 deleted, at \S+Z from 127.0.0.1:\d+\nrecreate \/a\\x00k\n[^]*--to-revision 3 /;
  await until('the audit log', async () => preview.test(await utl('undo', '/a\\x00', time)));

  const holders = async (): Promise<string> =>
    (await run('grep', ['-rl', '--exclude-dir=wal', 'the-secret', member.dataDir])).stdout;
  await until('the value on disk', async () => (await holders()) !== '');
  await KV.put(client, Buffer.from('erased'), Buffer.from('yes'));
  await ctl('compact', '--physical', '5');
  await ctl('defrag');
  await until('the removal of the old file', async () => (await holders()) === '');
  assert.match(await utl('undo', '/a\\x00', time), /^1 .*before the compaction at revision 5/);
});
