/** Version and platform information for `--version`, the log and the metrics, in etcd's format. */
import { arch, platform, version } from 'node:process';
import { ETCD_VERSION, PRODUCT_VERSION } from '../../member/cluster/release.ts';

/** Maps `process.arch` to GOARCH where the two differ. */
const GO_ARCH: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386', ppc64: 'ppc64le' };

export interface BuildFacts {
  readonly etcdVersion: string;
  readonly gitSha: string;
  readonly goVersion: string;
  readonly goOs: string;
  readonly goArch: string;
}

export function buildFacts(): BuildFacts {
  return {
    etcdVersion: ETCD_VERSION,
    gitSha: `etcd-ts-${PRODUCT_VERSION}`,
    goVersion: `node-${version}`,
    goOs: platform === 'win32' ? 'windows' : platform,
    goArch: GO_ARCH[arch] ?? arch,
  };
}

/** The output of `etcd --version`. */
export function buildText(): string {
  const facts = buildFacts();
  return [
    `etcd Version: ${facts.etcdVersion}`,
    `Git SHA: ${facts.gitSha}`,
    `Go Version: ${facts.goVersion}`,
    `Go OS/Arch: ${facts.goOs}/${facts.goArch}`,
    '',
  ].join('\n');
}
