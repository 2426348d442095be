import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runCommand } from '../../../support/run-command.ts';

describe('etcd-ts gateway', () => {
  it("no subcommand, or an unknown one -> the usage, in etcd's layout", async () => {
    const text = [
      'Run a TCP proxy that forwards client connections to a cluster',
      '',
      'Usage:',
      '  etcd-ts gateway [command]',
      '',
      'Available Commands:',
      '  start       Start the TCP gateway',
      '',
      'Flags:',
      '  -h, --help   help for gateway',
      '',
      'Use "etcd-ts gateway [command] --help" for more information about a command.',
      '',
    ].join('\n');
    for (const argv of [['gateway'], ['gateway', 'foo'], ['gateway', '--help']]) {
      assert.deepEqual(await runCommand(...argv), { ending: { code: 0 }, out: text, err: '' });
    }
  });

  it('start --help -> its flags with their defaults', async () => {
    const { ending, out } = await runCommand('gateway', 'start', '--help');
    assert.deepEqual(ending, { code: 0 });
    assert.match(out, /^Start the TCP gateway\n\nUsage:\n {2}etcd-ts gateway start \[flags\]\n/);
    assert.match(out, /--endpoints strings +.*endpoints \(default \[127\.0\.0\.1:2379\]\)\n/);
    assert.match(out, /--retry-delay duration .* \(default 1m0s\)\n/);
  });

  it('an unknown flag -> the error before and after the usage, code 1', async () => {
    const { ending, err } = await runCommand('gateway', 'start', '--bad');
    assert.deepEqual(ending, { code: 1 });
    assert.match(err, /^Error: unknown flag: --bad\nUsage:\n[^]*\nunknown flag: --bad\n$/);
  });

  it('a startup failure -> a fatal log line with the cause, code 1', async () => {
    const { ending, err } = await runCommand('gateway', 'start', '--listen-addr=x');
    assert.deepEqual(ending, { code: 1 });
    const { level, error } = JSON.parse(err.trimEnd().split('\n').at(-1) ?? '');
    assert.deepEqual([level, error], ['fatal', 'failed to validate listen address: x']);
  });

  it('start -> runs until it receives a signal', async () => {
    const { ending, err } = await runCommand('gateway', 'start', '--listen-addr=127.0.0.1:0');
    assert.deepEqual(ending, { signal: 'SIGTERM' });
    assert.match(err, /"msg":"ready to proxy client requests","endpoints":\["127\.0\.0\.1:2379"\]/);
  });
});
