/**
 * `npm run cluster`: three members on this machine, with data in `<name>.etcd` and logs in
 * `<name>.log`, until Ctrl-C or until one fails. Arguments are passed on to each member.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { openSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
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

for (const { name, urls, flags } of members) {
  const child = spawn(process.execPath, ['--enable-source-maps', COMMAND, ...flags], {
    stdio: ['ignore', 'inherit', openSync(`${name}.log`, 'w')],
    // Otherwise a member gets Ctrl-C and then the signal from `stop`, and a second one is fatal.
    detached: true,
  });
  children.push(child);
  child.on('exit', (code, signal) => {
    const status = signal === null ? code : 128 + constants.signals[signal];
    if (isStopping || status === 0) return;
    process.exitCode = status ?? 1;
    const lastLines = readFileSync(`${name}.log`, 'utf8').trimEnd().split('\n').slice(-3);
    console.error(
      `member ${name} ended with ${status}, and the others are stopped. The end of ${name}.log:`,
    );
    console.error(lastLines.join('\n'));
    stop();
  });
  console.log(`member ${name}: ${urls}, process ${child.pid}`);
}
console.log(advice);
