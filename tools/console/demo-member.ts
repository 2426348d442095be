/** One member with a console and lively data, in a temporary folder. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MemberProcess } from '../../test/support/processes.ts';
import { fill, fillPods, jsonApi, stir } from './demo-data.ts';

export async function startDemo(consoleUrl: string): Promise<MemberProcess> {
  const flags = [
    `--listen-console-urls=${consoleUrl}`,
    '--console-label=demo',
    '--auto-compaction-retention=1h',
  ];
  const member = await MemberProcess.start({ kind: 'etcd-ts', name: 'm1', flags });
  const api = jsonApi(`http://${member.endpoint}`);
  const prepare = async (): Promise<string> => {
    await fillPods(api, 12_000);
    // In the charts, these writes would dwarf all others for an hour.
    await member.stop();
    await member.restart();
    return fill(api);
  };
  const lease = await prepare().catch(async (error: unknown) => {
    await member.dispose();
    throw error;
  });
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
