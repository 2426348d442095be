/** The licences of the packages whose code is in a bundle. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OutputChunk } from 'rolldown';

/** One notice for each package: its name, and the text of its licence. */
export function packageNotices(chunks: readonly OutputChunk[]): string[] {
  const directories = chunks
    .flatMap(({ moduleIds }) => moduleIds)
    .flatMap(
      (path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path.replaceAll('\\', '/')) ?? [],
    );
  return [...new Set(directories)].sort().map(packageNotice);
}

export function packageNotice(directory: string): string {
  const name = directory.split('node_modules/').at(-1);
  const texts = readdirSync(directory)
    .filter((file) => /^(licen[sc]e|notice)/i.test(file))
    .map((file) => readFileSync(join(directory, file), 'utf8'));
  if (texts.length > 0) return `${name}\n\n${texts.join('\n')}`;
  const { license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as {
    license?: string;
  };
  assert.ok(license !== undefined, `${directory} states no licence`);
  return `${name}\n\nLicence: ${license}. The package includes no licence text.\n`;
}

export function joinNotices(notices: readonly string[]): string {
  return notices.join(`\n${'-'.repeat(80)}\n`);
}
