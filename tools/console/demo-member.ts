/** One member with a console and lively data, in a temporary folder. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fill, fillPods, jsonApi, stir } from './demo-data.ts';
import { DemoProcess } from './demo-process.ts';

/** They only report, so that no visitor's experiment is rejected. */
const LIMITS = `limits:
  - { name: shop, prefix: /shop/, max-bytes: 5MB, requests-per-second: 50, mode: report }
  - { name: settings, prefix: /config/, max-keys: 10, mode: report }
  - { name: pods, prefix: /registry/pods/, max-keys: 14000, mode: report }
`;

/** `ending` kills the member and removes its data, also while that is still being written. */
export async function startDemo(consoleUrl: string, ending?: AbortSignal): Promise<DemoProcess> {
  const flags = [
    '--name=m1',
    `--listen-console-urls=${consoleUrl}`,
    '--console-label=demo',
    '--auto-compaction-retention=1h',
  ];
  const member = await DemoProcess.create(flags, LIMITS);
  ending?.addEventListener('abort', () => void member.dispose());
  const api = jsonApi(`http://${member.endpoint}`);
  const prepare = async (): Promise<string> => {
    ending?.throwIfAborted();
    await member.start();
    await fillPods(api, 12_000);
    // In the charts, these writes would dwarf all others for an hour.
    await member.stop('SIGTERM');
    await member.start();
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
