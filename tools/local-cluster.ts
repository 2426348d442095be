/**
 * `npm run cluster`: three members on this machine, with data in `<name>.etcd` and logs in
 * `<name>.log`, until Ctrl-C or until one fails. Arguments are passed on to each member.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { openSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import { IGNORED_SIGNALS, releaseClosedTerminalAtExit } from '../src/server/platform/signals.ts';
import { clusterPlan } from './local-cluster-plan.ts';

const COMMAND = fileURLToPath(new URL('../bin/etcd-ts.js', import.meta.url));

const { members, advice } = clusterPlan(process.argv.slice(2));
const children: ChildProcess[] = [];
let isStopping = false;

function stop(): void {
  isStopping = true;
  for (const child of children) child.kill();
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, stop);
process.on('SIGQUIT', () => {
  // As for a single member, Ctrl-\ cuts a shutdown short.
  if (isStopping) for (const child of children) child.kill('SIGQUIT');
  else stop();
});
// These would end only this process, and leave the members running.
for (const signal of IGNORED_SIGNALS) process.on(signal, () => undefined);
releaseClosedTerminalAtExit();

/** After an invalid flag, the log has the error and then the usage text. */
function excerptOf(log: string): string {
  const [beforeUsage = ''] = log.split(/^Usage: /m);
  return beforeUsage.trimEnd().split('\n').slice(-3).join('\n');
}

// All before the first member starts, which a failure here would leave running.
const logged = members.map((member) => ({ ...member, log: openSync(`${member.name}.log`, 'w') }));

for (const { name, urls, flags, log } of logged) {
  const child = spawn(process.execPath, ['--enable-source-maps', COMMAND, ...flags], {
    stdio: ['ignore', 'inherit', log],
    // Otherwise the SIGHUP of a closed terminal kills a member before `stop` can shut it down.
    detached: true,
  });
  children.push(child);
  child.on('exit', (code, signal) => {
    const status = signal === null ? code : 128 + constants.signals[signal];
    if (isStopping || status === 0) return;
    process.exitCode = status ?? 1;
    console.error(
      `member ${name} ended with ${status}, and the others are stopped. From ${name}.log:`,
    );
    console.error(excerptOf(readFileSync(`${name}.log`, 'utf8')));
    stop();
  });
  console.log(`member ${name}: ${urls}, process ${child.pid}`);
}
console.log(advice);
