import assert from 'node:assert/strict';
import type { CommandHost, Ending } from '../../src/cli/command-host.ts';
import { runEtcd } from '../../src/daemon/command/run-etcd.ts';
import { sourcesOf } from './config-sources.ts';

export interface Outcome {
  readonly ending: Ending;
  readonly out: string;
  readonly err: string;
}

/** A host that keeps what is printed. What would run for ever gets a signal at once. */
export function recordingHost(argv: readonly string[]): {
  readonly host: CommandHost;
  readonly out: () => string;
  readonly err: () => string;
} {
  let out = '';
  let err = '';
  const host: CommandHost = {
    ...sourcesOf({}),
    argv,
    print: (text) => void (out += text),
    printError: (text) => void (err += text),
    hasTerminal: false,
    stopSignal: () => Promise.resolve('SIGTERM'),
    sleep: () => new Promise(() => {}),
    notify: undefined,
    onHangup: () => undefined,
    onUncaught: () => {},
  };
  return { host, out: () => out, err: () => err };
}

/** Runs a command of `etcd-ts` that is no member. */
export async function runCommand(...argv: string[]): Promise<Outcome> {
  const { host, out, err } = recordingHost(argv);
  let unguarded = '';
  const stopSignal: CommandHost['stopSignal'] = () => {
    unguarded = err();
    return host.stopSignal();
  };
  const ending = await runEtcd({ ...host, stopSignal }, () =>
    assert.fail('no member is asked for'),
  );
  assert.doesNotMatch(unguarded, /ready to proxy|started gRPC/, 'ready before it handles signals');
  return { ending, out: out(), err: err() };
}
