import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Config } from '../../../../src/server/config/config.ts';
import { checkVersion } from '../../../../src/server/dry-run/check-cluster.ts';
import { Report } from '../../../../src/server/dry-run/report.ts';

function finding(version: string, maxClusterVersion?: string): string {
  let text = '';
  checkVersion(version, { maxClusterVersion } as Config, new Report((line) => void (text += line)));
  return text;
}

describe('the cluster version in a dry run', () => {
  it('it would rise -> a warning that names the flag and the way back', () => {
    assert.match(
      finding('3.5.0'),
      /^warning .*will rise to 3\.7.*--max-cluster-version=3\.5 .*etcdutl-ts downgrade 3\.5/,
    );
  });

  it('a trial period -> no warning', () => {
    assert.match(finding('3.5.0', '3.5.0'), /^ok .*stays there/);
  });
});
