/** Compares the list of absent series in the documentation with the one that the tests use. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { LACKING } from '../../../support/metrics/expected-metrics.ts';
import { ROOT } from '../../../support/project.ts';

describe('docs/monitoring.md', () => {
  it('lists exactly the etcd metrics that are not exported', () => {
    const page = readFileSync(join(ROOT, 'docs', 'monitoring.md'), 'utf8');
    const [, rest = ''] = page.split('### etcd metrics that are not exported\n');
    const [table = ''] = rest.split('\n##');
    const named = [...table.matchAll(/`([a-z0-9_]+)(\*?)`/g)].map(([, name = '', star]) => ({
      name,
      matches: (series: string) => (star === '*' ? series.startsWith(name) : series === name),
    }));
    const lacking = Object.keys(LACKING);
    for (const series of lacking) {
      assert.ok(
        named.some(({ matches }) => matches(series)),
        `${series} is in the table`,
      );
    }
    for (const { name, matches } of named) assert.ok(lacking.some(matches), `${name} is lacking`);
  });
});
