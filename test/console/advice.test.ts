/** What the console advises or offers works, and can be reached. The cases share one member and one tab. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { it } from 'node:test';
import { putAll } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { type Cases, runCases } from '../support/console/shared-cases.ts';
import { until } from '../support/until.ts';

const CASES: Cases = {
  'Replay brings back skipped events, and Back returns to them': async (v, member) => {
    await v.open('live/?in=/w/');
    await v.sees('Watching.');
    // The events of one transaction arrive in the same second, or at worst in two.
    await putAll(
      member.api,
      Array.from({ length: 120 }, (_, at) => ({ key: `/w/${100 + at}`, value: '' })),
    );
    await v.sees('were counted but not shown');
    await v.type('Filter', '/w/219');
    await v.seesRows('.feed a');
    await v.press('Replay');
    await v.seesRows('.feed a', '/w/219');
    await v.seesNo('were counted but not shown');
    await v.press(v.role('link', '/w/219'));
    await v.role('button', 'Edit').waitFor();
    await member.api('kv/put', { key: '/w/2190' });
    await v.page.goBack();
    await v.seesRows('.feed a', '/w/2190', '/w/219');
    await v.sees('121 events');
    await v.open('leases');
    await v.sees('No leases.');
    await v.open('live/?in=/w/');
    await v.sees('0 events');
  },

  'a file that an upgrade has renamed -> the page says to reload it': async (v) => {
    await v.open('keys');
    await v.role('button', 'New key').waitFor();
    await v.page.route(/\/(import-dialog|en)-\w+\.js$/, (route) => route.fulfill({ status: 404 }));
    await v.menu('All keys', 'Import');
    await v.sees('after an upgrade. Reload the page');
    await v.page.reload();
    await v.sees('The console did not load');
    await v.page.unrouteAll();
  },

  'a watch from a future revision says that it waits': async (v, member) => {
    const { revision } = await member.call('Session', {});
    await v.open(`live/@r${revision + 2}`);
    await v.sees(`until it reaches revision ${revision + 2}`);
    await v.seesRows('h2 .tag', 'Waiting');
    for (const key of ['early', 'due']) await member.api('kv/put', { key });
    await v.seesRows('.feed a', 'due');
    await v.seesRows('h2 .tag', 'Live');
  },

  'the palette lists a key that is typed in full first': async (v, member) => {
    const others = Array.from({ length: 30 }, (_, at) => ({ key: `/a/${at}/z/db`, value: '' }));
    await putAll(member.api, [...others, { key: '/z/db', value: '' }]);
    await v.open('keys');
    await v.press(/^Search or run/);
    await v.page.keyboard.insertText('/z/db');
    await v.page.keyboard.press('Enter');
    await v.role('heading', '/z/db').waitFor();
  },

  "the notice of a save is clear of the key's pane": async (v) => {
    await v.open('keys//z/db');
    await v.press('Edit');
    await v.type('Value', 'line\n'.repeat(12));
    await v.confirm('Save');
    await v.role('button', 'Undo').waitFor();
    const [pane, notice] = await Promise.all(
      ['.detail', '.notice'].map((selector) => v.page.locator(selector).boundingBox()),
    );
    assert.ok(
      pane && notice && notice.y >= pane.y + pane.height && notice.x + notice.width < pane.x,
    );
  },

  'below 34 users, a role opens in view': async (v, member) => {
    for (let at = 0; at < 34; at++)
      await member.call('UserAdd', { name: `user${at}`, options: { noPassword: true } });
    for (const name of ['wide', 'narrow']) await member.call('RoleAdd', { name });
    await v.open('access');
    for (const [name, width] of Object.entries({ narrow: 390, wide: 1280 })) {
      await v.page.setViewportSize({ width, height: 800 });
      await v.press(v.role('link', name));
      await until(`the ${name} heading in view`, async () => {
        const box = await v.role('heading', `Role ${name}`).boundingBox();
        return box !== null && box.y >= 0 && box.y + box.height <= 800;
      });
    }
  },

  'a nearly full database without an alarm is not said to reject writes': async (v, member) => {
    const ownSize = async () => (await member.call('Members', {})).members[0]?.facts?.size ?? 0;
    for (let at = 0; (await ownSize()) < 1_750_000; at++)
      await member.api('kv/put', { key: `/fill/${at}`, value: randomBytes(50_000) });
    await v.open('care');
    await v.press('Reclaim space');
    await v.confirm('Reclaim space');
    await v.sees('Not raised');
    await v.sees('Writes fail when a member reaches its quota');
    await v.seesNo('no room for writes');
  },
};

it("the console's advice works", async (t) => {
  await runCases(t, await ConsoleMember.start(t, ['--quota-backend-bytes=2000000']), CASES);
});
