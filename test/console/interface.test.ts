/** Menus, the command palette, syntax colours, the tree, charts, downloads and labels. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Locator } from 'playwright-core';
import { fill, putAll } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { type Cases, runCases } from '../support/console/shared-cases.ts';
import type { Visitor } from '../support/console/visitor.ts';

const TEA = '/shop/products/tea';

async function boxOf(element: Locator) {
  return (await element.boundingBox()) ?? assert.fail('not visible');
}

function styleOf(element: Locator, name: string): Promise<string> {
  return element.evaluate(
    (one, property) => one.ownerDocument.defaultView.getComputedStyle(one)[property] as string,
    name,
  );
}

async function typeInPalette(v: Visitor, text: string): Promise<void> {
  await v.settled();
  await v.page.keyboard.press('Control+k');
  await v.page.keyboard.type(text);
}

const CASES: Cases = {
  'a menu opens below its button, and lists the destructive action last, in red': async (v) => {
    await v.open('keys/?in=/shop/');
    const button = v.role('button', 'More actions for /shop/');
    const closed = await boxOf(button);
    await button.click();
    assert.deepEqual(await boxOf(button), closed);
    assert.ok((await boxOf(v.role('menu'))).y >= closed.y + closed.height);
    const items = v.page.getByRole('menuitem');
    assert.equal(await items.last().innerText(), 'Delete folder');
    assert.equal(await items.locator('svg').count(), await items.count());
    const red = await styleOf(items.last(), 'color');
    assert.notEqual(await styleOf(items.first(), 'color'), red);
    await v.page.keyboard.press('Escape');
    await items.first().waitFor({ state: 'hidden' });
    await v.menu('/shop/', 'Delete folder');
    assert.equal(await styleOf(v.role('button', 'Delete'), 'backgroundColor'), red);
  },

  'JSON and YAML -> have syntax colours, also in the editor': async (v) => {
    for (const key of ['/config/shop.yaml', '/registry/pods/default/web', TEA]) {
      await v.open(`keys/${key}`);
      await v.role('heading', key).waitFor();
      const name = v.page.locator('pre .syntax-name').first();
      assert.notEqual(await styleOf(name, 'color'), await styleOf(name.locator('..'), 'color'));
    }
    await v.press('Edit');
    const line = v.page.locator('.cm-line');
    assert.notEqual(
      await styleOf(line.locator('span').first(), 'color'),
      await styleOf(line, 'color'),
    );
  },

  'the command palette ignores case, and accepts Enter before results load': async (v) => {
    await v.open('charts');
    await typeInPalette(v, 'PRODUCTS/OOLONG\n');
    await v.sees('"name": "oolong"');
  },

  'the command palette lists actions of this page, other pages and members': async (v) => {
    await v.open(`keys/${TEA}`);
    await v.role('button', 'Edit').waitFor();
    await typeInPalette(v, '');
    for (const name of [
      /^Edit \/shop/,
      /^Delete folder/,
      /^Import/,
      /^New lease/,
      /^New user/,
      /^Enable authentication/,
      /^Compact history/,
      /^Download snapshot/,
      /^Remove m1/,
    ])
      await v.role('option', name).waitFor();
    await v.page.keyboard.type('defrag M1\n');
    await v.sees('Defragment m1?');
  },

  'the command palette does not run Undo for a mid-word match': async (v, member) => {
    await v.open('keys//config/fingerprint');
    await v.press('Delete');
    await v.confirm('Delete');
    await v.role('button', 'Undo').waitFor();
    await typeInPalette(v, 'ndo\n');
    await v.sees('No results.');
    assert.equal(await member.stored('/config/fingerprint'), undefined);
  },

  'downloads -> are named by label, cluster, revision and date': async (v, member) => {
    const { cluster, revision } = await member.call('Session', {});
    const check = async (rest: string, start: () => Promise<void>): Promise<void> => {
      const [download] = await Promise.all([v.page.waitForEvent('download'), start()]);
      const name = download.suggestedFilename().replace(/\d{8}T\d{6}Z/, 'DATE');
      assert.equal(name, `etcd-staging-${cluster.toString(16)}-${rest}`);
    };
    await v.open(`keys/${TEA}`);
    await check('shop-products-tea-r5-DATE.json', () => v.menu(TEA, 'Download value'));
    await check(`shop-products-r${revision}-DATE.json`, () =>
      v.menu('/shop/products/', 'Export folder'),
    );
    await check(`snapshot-r${revision}-DATE.db`, () => typeInPalette(v, 'download SNAP\n'));
  },

  'the key tree scrolls the selected folder into view': async (v, member) => {
    await putAll(
      member.api,
      Array.from({ length: 600 }, (_, at) => ({ key: `/z${1000 + at}/k`, value: '' })),
    );
    await v.open('keys/?in=/z1590/');
    // Playwright counts a row that is scrolled out of its pane as visible.
    const isVisible = await v.role('treeitem', /^\/z1590\//).evaluate(
      (row) =>
        new Promise((resolve) => {
          const view = row.ownerDocument.defaultView;
          new view.IntersectionObserver(
            (entries: { isIntersecting: boolean }[]) =>
              entries.some(({ isIntersecting }) => isIntersecting) && resolve(true),
          ).observe(row);
          setTimeout(() => resolve(false), 20_000);
        }),
    );
    assert.equal(isVisible, true);
  },

  'charts -> all fit a laptop screen, with their current values': async (v) => {
    await v.page.setViewportSize({ width: 1366, height: 680 });
    await v.open('charts');
    await v.page.locator('.plot canvas').nth(8).waitFor();
    assert.match(
      await v.page.locator('[aria-label="Fault tolerance"] .legend').innerText(),
      /Spare voters\s+0$/,
    );
    assert.match(await v.page.locator('[aria-label=Memory] .legend').innerText(), /\d MB/);
    assert.ok(
      await v.page.evaluate<boolean>('document.documentElement.scrollHeight <= innerHeight'),
    );
    const plot = await v.page.locator('.plot .u-over').first().boundingBox();
    assert.ok((plot?.width ?? 0) >= 250, 'a chart has space for several time labels');
  },

  'no key is selected -> the list also takes the space of the detail pane': async (v) => {
    await v.page.setViewportSize({ width: 1366, height: 680 });
    await v.open('keys');
    assert.ok(((await v.page.locator('.panes > .list').boundingBox())?.width ?? 0) >= 800);
  },

  'the routes "live" and "care" open the Watch and Maintenance pages': async (v) => {
    for (const [place, title] of Object.entries({ live: 'Watch', care: 'Maintenance' })) {
      await v.open(place);
      await v.role('heading', title).waitFor();
    }
  },

  'the third-party licences -> include the icons': async (v) => {
    await v.sees(/lucide\s+ISC License/);
  },

  'history and lease actions have the expected Chinese labels': async (v) => {
    await v.open(`keys/${TEA}`);
    await v.press('Settings');
    await v.choose('Language', '中文');
    await v.press('Save');
    for (const name of ['较新', '较早']) await v.role('button', name).waitFor();
    await v.sees(/匿名，经由 m1/);
    await v.open('leases');
    await v.menu(/的更多操作$/, '撤销租约');
    await v.role('button', '撤销租约').waitFor();
  },
};

it('console menus, command palette, highlighting, charts and downloads', async (t) => {
  const member = await ConsoleMember.start(t, ['--console-label=staging']);
  await fill(member.api);
  await runCases(t, member, CASES);
});
