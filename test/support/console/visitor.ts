/** Somebody at a browser, with the mouse alone or the keyboard alone. Any breach of the policy fails the test. */
import assert from 'node:assert/strict';
import { after, type TestContext } from 'node:test';
import axe from 'axe-core';
import type { BrowserContextOptions, Locator, Page } from 'playwright-core';
import { until } from '../until.ts';
import { launchChromium } from './chromium.ts';

const browser = await launchChromium();
after(() => browser.close());

export type Hands = 'mouse' | 'keyboard';

export class Visitor {
  readonly page: Page;
  readonly #url: string;
  readonly #hands: Hands;

  private constructor(page: Page, url: string, hands: Hands) {
    this.page = page;
    this.#url = url;
    this.#hands = hands;
  }

  /** Runs `walk` with a new browser profile. */
  static async visit(
    t: TestContext,
    { url, hands = 'mouse', ...options }: BrowserContextOptions & { url: string; hands?: Hands },
    walk: (visitor: Visitor) => Promise<void>,
  ): Promise<void> {
    const page = await browser.newPage({
      viewport: { width: 1280, height: 800 },
      locale: 'en',
      ...options,
    });
    const faults: string[] = [];
    page.setDefaultTimeout(20_000);
    page.on('pageerror', (error) => faults.push(error.message));
    page.on(
      'console',
      (line) => /Content.Security.Policy|Trusted/i.test(line.text()) && faults.push(line.text()),
    );
    page.on(
      'request',
      (request) =>
        /^(blob|data):/.test(request.url()) ||
        request.url().startsWith(url) ||
        faults.push(request.url()),
    );
    try {
      await walk(new Visitor(page, url, hands));
      assert.deepEqual(faults, []);
    } catch (error) {
      t.diagnostic(
        `${faults.join()} ${(await page.locator('body').innerText()).replace(/\s+/g, ' ').slice(-700)}`,
      );
      throw error;
    } finally {
      await page.close();
    }
  }

  async open(place = ''): Promise<void> {
    await this.page.goto(`${this.#url}/#/${place}`);
  }

  /** The dialog on top, or else the page. */
  get #front(): Locator {
    return this.page.locator('body, dialog[open]').last();
  }

  role(role: Parameters<Page['getByRole']>[0], name: string | RegExp = /^/): Locator {
    return this.#front.getByRole(role, { name, exact: true }).first();
  }

  async sees(text: string | RegExp): Promise<void> {
    await this.#front.getByText(text).filter({ visible: true }).first().waitFor();
  }

  async seesNo(text: string | RegExp): Promise<void> {
    await this.page.getByText(text).first().waitFor({ state: 'detached' });
  }

  /** Waits until the elements that `selector` finds have these texts, with single spaces. */
  async seesRows(selector: string, ...expected: (string | RegExp)[]): Promise<void> {
    let rows: string[] = [];
    const isExpected = (one: string | RegExp, at: number): boolean =>
      typeof one === 'string' ? rows[at] === one : one.test(rows[at] ?? '');
    await until(
      () => `${expected.join(' | ')}, not: ${rows.join(' | ')}`,
      async () => {
        const texts = await this.page.locator(selector).allInnerTexts();
        rows = texts.map((text) => text.replaceAll(/\s+/g, ' ').trim());
        return rows.length === expected.length && expected.every(isExpected);
      },
      20_000,
    );
  }

  /** Another tab of the same profile, with a copy of this tab's session storage. */
  async duplicate(): Promise<Visitor> {
    const [page] = await Promise.all([
      this.page.waitForEvent('popup'),
      this.page.evaluate('void open(location.href)'),
    ]);
    page.setDefaultTimeout(20_000);
    return new Visitor(page, this.#url, this.#hands);
  }

  /** Waits until nothing is loading. */
  async settled(): Promise<void> {
    await this.page.locator('h1').waitFor({ state: 'attached' });
    await this.page.locator('.loading').first().waitFor({ state: 'detached' });
  }

  /** Presses a key until the element has the focus, or is the chosen one of the list that has it. */
  async #reach(target: Locator, key = 'Tab'): Promise<void> {
    for (let presses = 0; presses < 150; presses++) {
      const isThere = await target.evaluate(
        (one) =>
          one.matches(':focus') === true ||
          one.ownerDocument.activeElement.getAttribute('aria-activedescendant') === one.id,
      );
      if (isThere) return;
      await this.page.keyboard.press(key);
    }
    assert.fail(`${key} does not lead there`);
  }

  /** A button by its name, or any control; with `shortcut`, the keyboard takes that. */
  async press(control: string | RegExp | Locator, shortcut?: string): Promise<void> {
    const target =
      typeof control === 'string' || control instanceof RegExp
        ? this.role('button', control)
        : control;
    if (this.#hands === 'mouse') return target.click();
    await target.waitFor();
    if (shortcut === undefined || shortcut === 'Space') await this.#reach(target);
    for (const key of (shortcut ?? 'Enter').split(' ')) await this.page.keyboard.press(key);
  }

  /** Opens the menu for `subject`, and runs one of its items. */
  async menu(subject: string | RegExp, name: string): Promise<void> {
    await this.press(typeof subject === 'string' ? `More actions for ${subject}` : subject);
    const item = this.role('menuitem', name);
    if (this.#hands === 'mouse') return item.click();
    await this.#reach(item, 'ArrowDown');
    await this.page.keyboard.press('Enter');
  }

  /** Presses the button of a dialog, and waits until that is gone. */
  async confirm(name: string | RegExp): Promise<void> {
    const dialog = await this.page.locator('dialog[open]').last().elementHandle();
    await this.press(name);
    await dialog?.waitForElementState('hidden');
  }

  /** Opens an item of the tree, of the list of keys or of the versions. */
  async pick(role: 'treeitem' | 'row' | 'option', name: RegExp): Promise<void> {
    const item = this.role(role, name);
    if (this.#hands === 'mouse') return item.click();
    await item.waitFor();
    await this.#reach(
      this.role(({ treeitem: 'treeitem', row: 'grid', option: 'listbox' } as const)[role]),
    );
    await this.page.keyboard.press('Home');
    await this.#reach(item, 'ArrowDown');
    await this.page.keyboard.press('Enter');
  }

  async type(label: string | RegExp, text: string): Promise<void> {
    const field = this.#front
      .getByLabel(label, { exact: true })
      .and(this.page.locator('input, [contenteditable]'))
      .first();
    await (this.#hands === 'mouse' ? field.click() : this.#reach(field));
    await this.page.keyboard.press('Control+a');
    await this.page.keyboard.insertText(text);
  }

  async choose(name: string, label: string): Promise<void> {
    const list = this.role('combobox', name);
    if (this.#hands === 'mouse') {
      await list.selectOption({ label });
      return;
    }
    await this.#reach(list);
    await this.page.keyboard.type(label);
  }

  async logIn(user: string, password = user): Promise<void> {
    await this.role('button', 'Log in').waitFor();
    await this.type('User', user);
    await this.type('Password', password);
    await this.press('Log in');
    // The page may reload meanwhile.
    await this.page.getByRole('dialog', { name: 'Log in' }).waitFor({ state: 'detached' });
    await this.page.locator('nav.side').waitFor();
  }

  /** Holds the page, as it is now, against WCAG 2.2 AA and axe's own advice: light and dark. */
  async isAccessible(): Promise<void> {
    if (!(await this.page.evaluate<boolean>('"axe" in window')))
      await this.page.evaluate(axe.source);
    for (const [colorScheme, rules] of [
      ['dark', "runOnly: ['color-contrast']"],
      ['light', "rules: { 'target-size': { enabled: true } }"],
    ] as const) {
      await this.page.emulateMedia({ colorScheme });
      const found =
        await this.page.evaluate(`axe.run({ preload: false, resultTypes: ['violations'], ${rules} })
        .then(({ violations }) => violations.map(({ id, nodes }) => id + ': ' + nodes[0].html))`);
      assert.deepEqual({ url: this.page.url(), found }, { url: this.page.url(), found: [] });
    }
  }
}
