/** The two releases of an upgrade test: the built checkout in `PREVIOUS_RELEASE`, and this one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { stepsOf } from './guide.ts';

export const PREVIOUS: string = resolve(
  process.env['PREVIOUS_RELEASE'] ?? assert.fail('use test/upgrade/run'),
);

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
