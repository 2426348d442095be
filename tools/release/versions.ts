/** Where the release's version is written, and how each of those files changes with it. */

const VERSION = String.raw`\d+\.\d+\.\d+`;
const OWN_MANIFEST = String.raw`("name": "etcd-ts",\s+"version": ")`;
const ARTIFACT = String.raw`((?:-xzf |/)etcd-ts[-:])`;

/** For each file, a pattern whose one group is the text before the version. */
export const VERSIONED_FILES: Readonly<Record<string, string>> = {
  'package.json': OWN_MANIFEST,
  'package-lock.json': OWN_MANIFEST,
  'src/member/cluster/release.ts': "(PRODUCT_VERSION = ')",
  'contrib/helm/etcd-ts/Chart.yaml': '^(version: |appVersion: ")',
  'contrib/helm/etcd-ts/README.md': ARTIFACT,
  'docs/install.md': ARTIFACT,
  'docs/upgrading.md': ARTIFACT,
};

/** Returns the text of `path` with `version`. Throws if the file no longer names any. */
export function withVersion(path: string, text: string, version: string): string {
  if (!new RegExp(`^${VERSION}$`).test(version))
    throw new Error(`"${version}" is not a version such as 1.2.3`);
  const pattern = new RegExp(`${VERSIONED_FILES[path]}${VERSION}`, 'gm');
  if (text.search(pattern) < 0) throw new Error(`found no version in ${path}`);
  return text.replace(pattern, (_, before: string) => before + version);
}

/** Turns the changelog's section "Unreleased" into that of `version`, if there is one. */
export function withRelease(
  changelog: string,
  version: string,
  date: string,
  etcd: string,
): string {
  return changelog.replace(/^## Unreleased(?=\r?$)/m, `## ${version}, ${date} (etcd ${etcd})`);
}
