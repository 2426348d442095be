import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type LaunchTraces, showsNohup } from '../../../../src/server/platform/signals.ts';

/** A process started from a shell without nohup. */
const PLAIN: LaunchTraces = {
  startedProgram: '/usr/bin/node',
  parentStatus: 'SigBlk:\t0000000000010000\nSigIgn:\t0000000000380004\nSigCgt:\t000000004b817efb\n',
  stdinInfo: 'pos:\t0\nflags:\t0100002\nmnt_id:\t25\n',
  stdout: '/var/log/etcd.log',
};

describe('signals: nohup detection', () => {
  const cases: readonly (readonly [string, Partial<LaunchTraces>, boolean])[] = [
    ['a shell', {}, false],
    ['a system without /proc', { parentStatus: '', stdinInfo: '', stdout: '' }, false],
    ['nohup in bash', { startedProgram: '/usr/bin/nohup' }, true],
    ['nohup around a script', { parentStatus: 'SigIgn:\t0000000000000001\n' }, true],
    ['nohup with a terminal', { stdinInfo: 'pos:\t0\nflags:\t0100001\n' }, true],
    ['nohup in the background of a dash script', { stdout: '/root/nohup.out' }, true],
  ];
  for (const [name, traces, expected] of cases) {
    it(`${name} -> ${expected}`, () => {
      assert.equal(showsNohup({ ...PLAIN, ...traces }), expected);
    });
  }
});
