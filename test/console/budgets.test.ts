/** Budgets in bytes and in CPU time. Times by the clock are only reported: they need a quiet machine. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { putAll } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { MemberProcess, temporaryFolder } from '../support/processes.ts';
import { ROOT } from '../support/project.ts';

const FOLDER = join(ROOT, 'dist/console');

function gzipKb(isMeant: (name: string) => boolean): number {
  const names = readdirSync(FOLDER).filter((name) => /\.(js|css)$/.test(name) && isMeant(name));
  return names.reduce((sum, name) => sum + statSync(join(FOLDER, `${name}.gz`)).size, 0) / 1000;
}

/** CPU of a member's main thread. */
function cpuMs({ pid }: MemberProcess): number {
  return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6;
}

/** Has a member say at SIGUSR2 what it holds after a collection, and which files it has loaded. */
const PROBE = `process.on('SIGUSR2', () => {
  require('node:v8').setFlagsFromString('--expose-gc');
  for (const round of [1, 2]) require('node:vm').runInNewContext('gc')();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  const [session, files] = [new (require('node:inspector').Session)(), []];
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => files.push(params.url)).post('Debugger.enable');
  console.log('holds', heapUsed + arrayBuffers, files.some((file) => /web-console|member-status-handler/.test(file)));
});`;

function within(
  t: { diagnostic(text: string): void },
  what: string,
  value: number,
  budget: number,
): void {
  t.diagnostic(`${what}: ${value.toFixed(2)} of ${budget}`);
  assert.ok(value <= budget, `${what}: ${value} of ${budget}`);
}

describe('resource budgets of the console', () => {
  it('the gzipped assets stay within their size budgets', (t) => {
    const page = readFileSync(join(FOLDER, 'index.html'), 'utf8');
    for (const language of ['en', 'zh']) {
      const kb = gzipKb((name) => page.includes(name) || name.startsWith(`${language}-`));
      within(t, `kB of the first load, in ${language}`, kb, 90);
    }
    for (const [start, budget] of Object.entries({
      '': 280,
      'code-mirror': 130,
      plot: 25,
      kubernetes: 25,
    })) {
      const kb = gzipKb((name) => name.startsWith(start));
      assert.ok(kb > 0);
      within(t, `kB of ${start || 'all'}`, kb, budget);
    }
  });

  it('CONSOLE-I4: a disabled console loads no code, and an enabled console adds at most 7 MiB', async (t) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'probe.cjs'), PROBE);
    const place = {
      address: '127.0.0.1',
      command: ['env', `NODE_OPTIONS=--require=${join(folder, 'probe.cjs')}`],
    } as const;
    const without = await MemberProcess.start({ kind: 'etcd-ts', folder, place });
    t.after(() => without.dispose());
    const probed = async (member: MemberProcess): Promise<string[]> => {
      member.signal('SIGUSR2');
      while (member.isRunning && !/holds \d+ \w+\n/.test(member.log)) await sleep(20);
      return /holds (\d+) (\w+)/.exec(member.log) ?? [];
    };
    const [on, off] = [
      await probed((await ConsoleMember.start(t, [], { place })).process),
      await probed(without),
    ];
    assert.deepEqual([on[2], off[2]], ['true', 'false']);
    within(t, 'MiB', (Number(on[1]) - Number(off[1])) / 2 ** 20, 7);
  });

  it('the browser stays within its performance budgets with 100,000 keys and 5,000 changes', async (t) => {
    const member = await ConsoleMember.start(t);
    await putAll(
      member.api,
      Array.from({ length: 100_000 }, (_, at) => ({
        key: `/k/${100_000 + at}`,
        value: 'v'.repeat(100),
      })),
    );
    await Visitor.visit(t, member, async (v) => {
      await v.page.goto(`${member.url}/NOTICES.txt`);
      const tools = await v.page.context().newCDPSession(v.page);
      await tools.send('Performance.enable', { timeDomain: 'threadTicks' });
      const metric = async (pattern: RegExp): Promise<number> =>
        (await tools.send('Performance.getMetrics')).metrics.reduce(
          (sum, { name, value }) => sum + (pattern.test(name) ? value : 0),
          0,
        );
      const workMs = async (): Promise<number> =>
        1000 * (await metric(/^(Script|Layout|RecalcStyle)Duration/));
      await v.open('keys');
      await v.sees('100,000 keys');
      within(t, 'ms of script, style and layout up to the list', await workMs(), 150);
      t.diagnostic(
        `first paint after ${await v.page.evaluate<number>("performance.getEntriesByName('first-contentful-paint')[0]?.startTime")} ms`,
      );
      for (const step of [40, 9000]) {
        const before = await workMs();
        await v.page.evaluate(`(async () => { for (let frame = 0; frame < 120; frame++) {
          document.querySelector('[role=grid]').scrollTop += ${step};
          await new Promise(requestAnimationFrame);
        } })()`);
        within(t, `ms a frame at ${step} px`, ((await workMs()) - before) / 120, 8);
      }
      await v.sees('/k/138750');
      await v.open('live/?in=/k/10');
      await v.open('live/@r1?in=/k/10');
      await v.sees('10,000 events');
      await tools.send('HeapProfiler.collectGarbage');
      within(t, 'MB of heap', (await metric(/JSHeapUsedSize/)) / 1e6, 60);
    });
    let before = cpuMs(member.process);
    for (let at = 0; at < 100; at++) await member.call('Page', { position: 997 * at });
    within(t, "ms of the member's CPU for a page", (cpuMs(member.process) - before) / 100, 20);
    const startMs = performance.now();
    before = cpuMs(member.process);
    await Promise.all([1, 2, 3, 4].map(() => member.call('Search', { text: 'none' })));
    within(
      t,
      'share of its thread that four searches take',
      (cpuMs(member.process) - before) / (performance.now() - startMs),
      0.4,
    );
  });

  it('an open page costs its member less than 1 % of a core', async (t) => {
    const member = await ConsoleMember.start(t);
    const percent = async (): Promise<number> => {
      const before = cpuMs(member.process);
      await sleep(6000);
      return (cpuMs(member.process) - before) / 60;
    };
    // V8 gives back the memory of the start within this time.
    await sleep(12_000);
    const atRest = await percent();
    await Visitor.visit(t, member, async (v) => {
      await v.open();
      await v.settled();
      within(t, '% of a core', (await percent()) - atRest, 1);
    });
  });
});
