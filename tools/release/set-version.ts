/** `npm run set-version -- 1.2.3`: writes the version everywhere, and dates the changelog. */
import { readFileSync, writeFileSync } from 'node:fs';
import { messageOf } from '../../src/base/error-text.ts';
import { ETCD_VERSION } from '../../src/member/cluster/release.ts';
import { VERSIONED_FILES, withRelease, withVersion } from './versions.ts';

const read = (path: string): string => readFileSync(path, 'utf8');

try {
  const version = process.argv[2] ?? '';
  // All texts are made before the first is written, so that a failure changes nothing.
  const texts = new Map(
    Object.keys(VERSIONED_FILES).map((path) => [path, withVersion(path, read(path), version)]),
  );
  const today = new Date().toISOString().slice(0, 10);
  const etcdLine = ETCD_VERSION.replace(/\.\d+$/, '');
  texts.set('CHANGELOG.md', withRelease(read('CHANGELOG.md'), version, today, etcdLine));
  for (const [path, text] of texts) writeFileSync(path, text);
} catch (error) {
  console.error(`failed to set the version: ${messageOf(error)}`);
  process.exitCode = 1;
}
