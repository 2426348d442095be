/** Helpers for the live tests of self-healing and backups. */

import type { TestContext } from 'node:test';
import { LiveCluster } from './live-cluster.ts';
import { ETCDCTL_TIMEOUTS, ownCommand, realTool, run } from './processes.ts';
import { until } from './until.ts';

export async function clusterWith(
  t: TestContext,
  size: number,
  ...flags: string[]
): Promise<LiveCluster> {
  const cluster = await LiveCluster.start(size, { flags });
  t.after(() => cluster.dispose());
  return cluster;
}

/** Waits until a text matches. */
export async function comes(pattern: RegExp, read: () => string | Promise<string>): Promise<void> {
  let text = '';
  await until(
    () => `${pattern} in:\n${text.slice(-4000)}`,
    async () => {
      text = await read();
      return pattern.test(text);
    },
  );
}

/** Status and body. */
export function page({ endpoint }: { endpoint: string }, path: string): Promise<string> {
  return fetch(`http://${endpoint}${path}`).then(
    async (answer) => `${answer.status} ${await answer.text()}`,
    String,
  );
}

/** All that etcdctl prints. */
export async function ctl({ endpoint }: { endpoint: string }, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await run(realTool('etcdctl') ?? 'etcdctl', [
    `--endpoints=${endpoint}`,
    ...ETCDCTL_TIMEOUTS,
    ...args,
  ]);
  return stdout + stderr;
}

/** The exit code, and all that etcdutl-ts prints. */
export async function utl(...args: string[]): Promise<string> {
  const [program, ...script] = ownCommand('etcdutl-ts');
  const { code, stdout, stderr } = await run(program, [...script, ...args]);
  return `${code} ${stdout}${stderr}`;
}
