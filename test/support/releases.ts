/** The two releases of an upgrade test: the built checkout in `PREVIOUS_RELEASE`, and this one. */

import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { TestContext } from 'node:test';
import { stepsOf } from './guide.ts';
import { temporaryFolder } from './processes.ts';
import { ROOT } from './project.ts';

export const PREVIOUS: string = resolve(
  process.env['PREVIOUS_RELEASE'] ?? assert.fail('use test/upgrade/run'),
);

/**
 * Chooses the checkout that members run from their next start: `first` for `m0`, and `others` for the
 * rest. A member's log begins with `from CHECKOUT`.
 */
export type Install = (first: string, others?: string) => void;

export function installer(t: TestContext): Install {
  assert.notEqual(PREVIOUS, ROOT);
  const bin = temporaryFolder();
  t.after(() => rmSync(bin, { recursive: true }));
  process.env['ETCD_TS_RELEASE_DIR'] = bin;
  return (first, others = first) => {
    const script = `#!/bin/sh
case " $* " in *" --name=m0 "*) checkout="${first}" ;; *) checkout="${others}" ;; esac
echo "from $checkout"
exec "${process.execPath}" "$checkout/dist/bin/etcd-ts.js" "$@"
`;
    writeFileSync(join(bin, 'etcd-ts'), script, { mode: 0o755 });
  };
}

export function versionOf(checkout: string): string {
  const manifest = readFileSync(join(checkout, 'package.json'), 'utf8');
  return (JSON.parse(manifest) as { version: string }).version;
}

/** The text below a second-level heading in a release's manual. */
export function sectionOf(checkout: string, page: string, heading: string): string {
  const sections = readFileSync(join(checkout, page), 'utf8').split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  return section ?? assert.fail(`${page} has no section "${heading}"`);
}

/** The first block of commands in that text. */
export function printed(checkout: string, page: string, heading: string): string {
  return stepsOf(sectionOf(checkout, page, heading))[0]?.commands ?? assert.fail(heading);
}
