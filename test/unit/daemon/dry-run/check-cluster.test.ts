import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  checkPeers,
  checkVersion,
  currentVersion,
} from '../../../../src/daemon/dry-run/check-cluster.ts';
import { Report } from '../../../../src/daemon/dry-run/report.ts';
import type { Config } from '../../../../src/member/config/config.ts';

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

  it('the flag is set -> it is not recommended', () => {
    assert.doesNotMatch(finding('3.4.0', '3.5.0'), /max-cluster-version/);
  });

  it('a young cluster -> the version that its members report, or will decide', () => {
    const young = (server: string, cluster = '3.0.0') => ({ server, cluster });
    assert.equal(currentVersion('3.0.0', [young('3.6.1'), young('3.5.30')]), '3.5.0');
    assert.equal(currentVersion(undefined, [young('3.7.1'), young('3.7.1', '3.6.0')]), '3.6.0');
    assert.equal(currentVersion('3.0.0', []), undefined);
  });

  it('a trial period -> no warning', () => {
    assert.match(finding('3.5.0', '3.5.0'), /^ok .*stays there/);
  });
});

describe('peers whose certificates are rejected, in the dry run of an upgrade or a join', () => {
  async function errorsWith(rejected: readonly string[]): Promise<number> {
    const members = ['a', 'b', 'c'].map((name, at) => ({
      id: BigInt(at + 1),
      name,
      peerURLs: [name],
      clientURLs: [],
      isLearner: false,
    }));
    const remote = {
      versions: (url: string) =>
        rejected.includes(url)
          ? Promise.reject(new Error('x509: certificate has expired'))
          : Promise.resolve({ server: '3.7.1', cluster: '3.7.0' }),
      servesRead: () => Promise.resolve(true),
    } as never;
    const report = new Report(() => undefined);
    await checkPeers(members, { config: {} as Config, data: undefined, remote }, report);
    return report.errors;
  }

  it('a minority -> no error, since this member would serve; a majority -> errors', async () => {
    assert.deepEqual([await errorsWith(['c']), await errorsWith(['b', 'c'])], [0, 2]);
  });
});
