/** Compares the Prometheus rules with the metrics that a member exports, and with the manual. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import type { Backups } from '../../../../src/features/backup/backups.ts';
import { backupSeries } from '../../../../src/features/backup/wiring/backup-series.ts';
import type { SelfHealing } from '../../../../src/features/self-healing/self-healing.ts';
import { selfHealingSeries } from '../../../../src/features/self-healing/wiring/self-healing-series.ts';
import type { Limits } from '../../../../src/member/api/limits/limits.ts';
import { limitSeries } from '../../../../src/server/metrics-page/limit-series.ts';
import { reloadSeries } from '../../../../src/server/metrics-page/reload-series.ts';
import { OWN, SERVED } from '../../../support/metrics/expected-metrics.ts';
import { ROOT } from '../../../support/project.ts';

interface RuleFile {
  readonly groups: readonly { readonly rules: readonly { alert: string; expr: string }[] }[];
}

function textOf(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

const RULES = (parse(textOf('contrib/helm/etcd-ts/files/alerts.yaml')) as RuleFile).groups.flatMap(
  ({ rules }) => rules,
);

/** The series that depend on a flag. Only their names are used, so they need no sources. */
const OPTIONAL = [
  ...backupSeries({} as Backups),
  ...selfHealingSeries({} as SelfHealing),
  ...limitSeries({} as Limits).series,
  ...reloadSeries({ results: { applied: 0, failed: 0 }, waiting: [] }),
].map(({ name }) => name);

/** Outside of label matchers, every word with an underscore in these rules is a metric. */
function metricsOf(expr: string): string[] {
  return expr.replaceAll(/\{[^}]*\}/g, '').match(/\w+_\w+/g) ?? [];
}

describe('contrib/helm/etcd-ts/files/alerts.yaml', () => {
  it('every metric in a rule is one that a member exports', () => {
    const exported = new Set([...Object.keys(SERVED), ...Object.keys(OWN), ...OPTIONAL]);
    assert.ok(RULES.length > 0);
    for (const { alert, expr } of RULES) {
      const metrics = metricsOf(expr);
      assert.ok(metrics.length > 0, `${alert} names a metric`);
      for (const name of metrics) assert.ok(exported.has(name), `${alert}: ${name} is exported`);
    }
  });

  it('docs/monitoring.md explains every alert, and no other', () => {
    const rows = textOf('docs/monitoring.md').matchAll(/^\| `(EtcdTs\w+)`/gm);
    assert.deepEqual(
      [...rows].map(([, alert]) => alert),
      RULES.map(({ alert }) => alert),
    );
  });
});
