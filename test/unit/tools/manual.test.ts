/** Checks the Markdown files against each other. */

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { describe, it } from 'node:test';
import { documentPaths } from '../../../tools/release/documents.ts';
import { ROOT } from '../../support/project.ts';

const PAGES = [
  ...readdirSync(ROOT),
  ...['bench', 'contrib', 'docs', 'examples', 'src', 'test'].flatMap((directory) =>
    readdirSync(join(ROOT, directory), { recursive: true, encoding: 'utf8' }).map((path) =>
      posix.join(directory, path),
    ),
  ),
].filter((path) => path.endsWith('.md'));

/** A page without its code blocks, in which neither links nor headings count. */
function proseOf(page: string): string {
  return readFileSync(join(ROOT, page), 'utf8').replace(/^ *```.*?^ *```/gms, '');
}

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(page: string): string[] {
  return [...proseOf(page).matchAll(/^#+ (.*)/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

const RELEASED = documentPaths(ROOT);

/** Whether the release archive and the npm package have this file, or a file in this directory. */
function isReleased(target: string): boolean {
  const directory = posix.join(target, '/');
  return RELEASED.some((path) => directory.startsWith(`${path}/`) || path.startsWith(directory));
}

function isBroken(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#');
  const target = path === '' ? page : posix.join(posix.dirname(page), path);
  if (!existsSync(join(ROOT, target)) || !isReleased(target)) return true;
  return anchor !== undefined && !anchorsOf(target).includes(anchor);
}

function tableRowsOf(page: string): string[][] {
  return [...proseOf(page).matchAll(/^\|(.*)\|$/gm)].map(([, row = '']) =>
    row.split('|').map((cell) => cell.trim()),
  );
}

describe('the manual', () => {
  it('links only to files and headings that exist, also in a release', () => {
    const links = PAGES.flatMap((page) =>
      [...proseOf(page).matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)].map(([, link = '']) => ({
        page,
        link,
      })),
    );
    assert.ok(links.length > 0);
    assert.deepEqual(
      links.filter(({ page, link }) => isBroken(page, link)),
      [],
    );
  });

  it('has every result of the README in docs/performance.md', () => {
    const measured = tableRowsOf('docs/performance.md').map((cells) => cells.slice(1, 3).join());
    const results = tableRowsOf('README.md')
      .filter((cells) => /^(etcd(-ts)?|neither)$/.test(cells.at(-1) ?? ''))
      .map((cells) => cells.slice(-3, -1).join());
    assert.ok(results.length > 0);
    assert.deepEqual(
      results.filter((result) => !measured.includes(result)),
      [],
    );
  });
});
