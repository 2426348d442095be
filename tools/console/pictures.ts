/** Takes the pictures of `docs/console.md` from the demo; with a folder as argument, of all pages and widths. */
import { request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { launchChromium } from '../../test/support/console/chromium.ts';
import { freePort } from '../../test/support/processes.ts';
import { startDemo } from './demo-member.ts';

const [folder] = process.argv.slice(2);
const DOCUMENTED = {
  keys: 'keys//shop/products/tea',
  kubernetes: 'keys//registry/pods/default/web',
  cluster: 'cluster',
  clients: 'clients',
  limits: 'limits',
};
const ALL = {
  ...DOCUMENTED,
  list: 'keys',
  live: 'live',
  leases: 'leases',
  access: 'access',
  usage: 'usage',
  maintenance: 'care',
  charts: 'charts',
};
/** The tables fill only the top of their pages. */
const heightOf = (name: string): number =>
  folder === undefined && ['clients', 'limits'].includes(name) ? 480 : 760;
/** Each gets a client that watches it. */
const WATCHED = ['/shop/baskets', '/shop/products', '/shop/sessions', '/config', '/registry/pods'];

const url = `http://localhost:${await freePort()}`;
const [member, browser] = await Promise.all([startDemo(url), launchChromium()]);
try {
  for (const [at, prefix] of WATCHED.entries()) {
    const headers = { 'user-agent': `${prefix.split('/')[1]}/1.${at}` };
    const range = { key: btoa(`${prefix}/`), range_end: btoa(`${prefix}0`) };
    request(`http://${member.endpoint}/v3/watch`, { method: 'POST', headers })
      .on('response', (response) => response.on('error', () => undefined).resume())
      .end(JSON.stringify({ create_request: range }));
  }
  // Charts need a past.
  await sleep(60_000);
  const page = await browser.newPage();
  for (const [name, place] of Object.entries(folder === undefined ? DOCUMENTED : ALL)) {
    await page.goto(`${url}/#/${place}`);
    await sleep(1000);
    for (const width of folder === undefined ? [1280] : [1366, 1024, 390]) {
      await page.setViewportSize({ width, height: width === 1366 ? 680 : heightOf(name) });
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        const path = folder === undefined ? `docs/pictures/${name}` : `${folder}/${name}-${width}`;
        await page.screenshot({ path: `${path}-${colorScheme}.png` });
      }
    }
  }
} finally {
  await Promise.all([browser.close(), member.dispose()]);
}
