/** Each page in each state, light and dark, through axe; and in other languages and widths. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { build } from 'rolldown';
import { fill } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { ROOT } from '../support/project.ts';

const PAGES = [
  'cluster',
  'keys',
  'live',
  'leases',
  'clients',
  'limits',
  'access',
  'usage',
  'care',
  'charts',
];
const WITH_DATA = [
  'cluster',
  'keys',
  'keys//shop/products/tea',
  'keys//registry/pods/default/web',
  'live/@r4',
  'leases',
  'clients',
  'access',
  'care',
  'charts',
];

async function tour(
  visitor: Visitor,
  expected: Readonly<Record<string, string | RegExp>>,
): Promise<void> {
  for (const [place, text] of Object.entries(expected)) {
    await visitor.open(place);
    await visitor.sees(text);
    await visitor.isAccessible();
  }
}

const everywhere = (text: string | RegExp) => Object.fromEntries(PAGES.map((page) => [page, text]));

/** A catalogue without Latin letters whose texts are 40 % longer: a Chinese character is two letters wide. */
const MADE_UP = `
  import { en } from '${ROOT}/src/features/console/front-end/texts/en.ts';
  const signOf = (text) => String.fromCharCode(0x4e00 + [...text].reduce((sum, one) => (31 * sum + one.charCodeAt(0)) % 20000, 0));
  const stretched = (one) =>
    typeof one === 'string' ? signOf(one).repeat(Math.ceil(0.7 * one.length))
    : typeof one === 'function' ? (...parts) => stretched(one(...parts))
    : Array.isArray(one) ? one.map(stretched)
    : Object.fromEntries(Object.entries(one).map(([name, inner]) => [name, stretched(inner)]));
  export const zh = { ...stretched(en), moreOf: (what) => stretched(en.actions) + ' ' + stretched(what) };`;

/** Words that are neither data nor from the catalogue, texts that are cut, and a page that is too wide. */
const FLAWS = `[...document.querySelectorAll('body *')]
  .filter((one) => one.checkVisibility() && !one.closest('code, pre, kbd, data, time, select, .unseen, [translate=no]'))
  .filter((one) => {
    const own = [...one.childNodes].filter((node) => node.nodeType === 3).map((node) => node.data).join('');
    return /[a-z]{2}/i.test(own + (one.ariaLabel ?? '') + (one.placeholder ?? '')) || (own.trim() !== '' && one.scrollWidth > one.clientWidth + 1);
  })
  .map((one) => one.outerHTML.slice(0, 100))
  .concat(document.documentElement.scrollWidth > innerWidth ? ['too wide'] : [])`;

describe('the states of all pages', () => {
  it('every page shows its empty, loading and error state, and Retry recovers', async (t) => {
    const member = await ConsoleMember.start(t, ['--console-label=production']);
    await Visitor.visit(t, member, async (v) => {
      await tour(v, {
        charts: /No samples yet|Puts.s/,
        cluster: 'Continuous backup is not configured',
        keys: 'Create a key',
        live: 'Watching.',
        leases: 'No leases.',
        limits: 'No rules.',
        access: 'None yet.',
        care: 'Revisions 1 to 1',
      });
      let isFailing = false;
      await v.page.route(/v3\/(?!console\/session)/, (route) =>
        isFailing ? route.abort() : undefined,
      );
      await v.page.routeWebSocket(/watch/, (socket) => (isFailing ? socket.close() : undefined));
      await v.page.reload();
      for (const page of PAGES) {
        await v.open(page);
        await v.role('img', 'Loading').waitFor();
        await v.isAccessible();
      }
      await v.page.keyboard.press('Escape');
      await v.sees('Loading was cancelled.');
      isFailing = true;
      await tour(v, everywhere(/The member is not responding|Reconnecting/));
      await v.open('access');
      await v.role('heading', 'Access').waitFor();
      await v.sees('is not responding');
      await v.page.unrouteAll();
      await v.press('Retry');
      await v.sees('None yet.');
    });
  });

  it('pages with data are accessible, and show a restricted user what is denied', async (t) => {
    const member = await ConsoleMember.start(t);
    await fill(member.api);
    await Visitor.visit(t, member, async (v) => {
      for (const place of WITH_DATA) {
        await v.open(place);
        await v.settled();
        await v.isAccessible();
      }
      await v.menu('Writes', 'Show as table');
      await v.role('columnheader', 'Puts/s').waitFor();
      await v.isAccessible();
      await member.enableAuth();
      await v.sees('Password');
      await v.isAccessible();
      await v.logIn('monitor');
      const who = 'You are monitor (roles: viewer).';
      await tour(v, {
        cluster: 'this member',
        'keys//shop/x': who,
        'live/?in=/shop/': who,
        leases: 'are not listed',
        access: who,
        care: who,
        keys: '2 keys',
      });
      assert.equal(await v.role('button', 'New key').count(), 0);
    });
  });

  it('without a leader, keys stay readable and write buttons are hidden', async (t) => {
    const [member, ...others] = await ConsoleMember.startThree(t);
    await member.api('kv/put', { key: 'k', value: 'still here' });
    await Promise.all(others.map((other) => other.kill()));
    await Visitor.visit(t, member, async (v) => {
      await tour(v, { ...everywhere('No leader'), 'keys/k': 'still here' });
      assert.equal(await v.role('button', /Edit|New key|Delete/).count(), 0);
    });
  });

  it('the cluster page reports a failing backup', async (t) => {
    const member = await ConsoleMember.start(t, ['--backup-url=/dev/null/backups']);
    await Visitor.visit(t, { url: member.url }, async (v) => {
      await v.open('cluster');
      await v.sees('The backup is failing on m1');
    });
  });

  it('follows a Chinese browser locale, and clips no long translation at 320 px or 200% text size', async (t) => {
    const member = await ConsoleMember.start(t);
    await fill(member.api);
    const { output } = await build({
      input: 'made-up',
      plugins: [
        {
          name: 'made-up',
          resolveId: (id) => (id === 'made-up' ? id : null),
          load: (id) => (id === 'made-up' ? MADE_UP : null),
        },
      ],
      write: false,
    });
    await Visitor.visit(t, { url: member.url, locale: 'zh-CN' }, async (v) => {
      await tour(v, { keys: '新建键' });
      await v.page.route(/zh-\w+\.js/, (route) =>
        route.fulfill({ contentType: 'text/javascript', body: output[0].code }),
      );
      await v.page.reload();
      for (const [width, percent] of [
        [1024, 100],
        [320, 100],
        [1280, 200],
      ] as const) {
        await v.page.setViewportSize({ width, height: 800 });
        await v.page.evaluate(`document.documentElement.style.fontSize = '${percent}%'`);
        for (const place of WITH_DATA) {
          await v.open(place);
          await v.settled();
          assert.deepEqual(
            { place, width, flaws: await v.page.evaluate(FLAWS) },
            { place, width, flaws: [] },
          );
          if (width === 320) await v.isAccessible();
        }
      }
    });
  });
});
