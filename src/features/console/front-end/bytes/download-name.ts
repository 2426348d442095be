/** Names downloads, so that files from several clusters and times can be told apart. */

export interface DownloadSource {
  /** `--console-label`; may be empty. */
  readonly label: string;
  readonly cluster: bigint;
  readonly revision: number;
  readonly timeMs: number;
}

const slug = (text: string): string =>
  (text.match(/[a-z\d]+/gi) ?? []).join('-').slice(-48).replace(/^-/, '');

/** Such as `etcd-prod-cdf818194e3a8c32-snapshot-r1042-20260131T120000Z.db`. Only ASCII. */
export function downloadName(source: DownloadSource, subject: string, extension: string): string {
  const { label, cluster, revision, timeMs } = source;
  const time = new Date(timeMs).toISOString().replace(/[-:]|\.\d+/g, '');
  const parts = ['etcd', slug(label), cluster.toString(16), slug(subject), `r${revision}`, time];
  return `${parts.filter((part) => part !== '').join('-')}.${extension}`;
}
