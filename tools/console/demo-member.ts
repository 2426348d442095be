/** One member with a console and lively data, in a temporary folder. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MemberProcess } from '../../test/support/processes.ts';
import { fill, jsonApi, stir } from './demo-data.ts';

export async function startDemo(consoleUrl: string): Promise<MemberProcess> {
  const flags = [
    `--listen-console-urls=${consoleUrl}`,
    '--console-label=demo',
    '--auto-compaction-retention=1h',
  ];
  const member = await MemberProcess.start({ kind: 'etcd-ts', name: 'm1', flags });
  const api = jsonApi(`http://${member.endpoint}`);
  const lease = await fill(api, 20_000);
  const live = async (): Promise<void> => {
    for (let step = 0; member.isRunning; step++) {
      // A visitor may turn auth on, and off again.
      await stir(api, step, lease).catch(() => undefined);
      await sleep(250);
    }
  };
  void live();
  return member;
}
