import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { FLAG_NAMES } from '../../../../src/member/config/flag-table.ts';
import { FLAGS_PAGE, flagsPage } from '../../../../tools/codegen/flags-page.ts';
import { ROOT } from '../../../support/project.ts';

function cellsOf(name: string): string[] {
  const row =
    flagsPage()
      .split('\n')
      .find((line) => line.startsWith(`| \`--${name}\` `)) ?? '';
  return row
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map((cell) => cell.trim());
}

describe(FLAGS_PAGE, () => {
  it('the generated flags page is up to date', () => {
    assert.ok(readFileSync(join(ROOT, FLAGS_PAGE), 'utf8') === flagsPage(), 'run npm run generate');
  });

  it('the flags page has a row of four cells for every flag', () => {
    assert.deepEqual(
      FLAG_NAMES.filter((name) => cellsOf(name).length !== 4),
      [],
    );
  });

  it("the flags page lists each flag's environment variable, default and differing YAML key", () => {
    const [, variable, fallback, description = ''] = cellsOf('auto-tls');
    assert.deepEqual([variable, fallback], ['`ETCD_AUTO_TLS`', '`false`']);
    assert.match(
      description,
      /`--cert-file` .* YAML key: `client-transport-security\.auto-tls`\.$/,
    );
  });

  it('the flags page puts text that looks like markup in backticks', () => {
    assert.match(cellsOf('data-dir')[3] ?? '', / `<name>\.etcd` /);
  });
});
