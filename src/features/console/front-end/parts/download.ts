import { nowMs, session } from '../api/session.ts';
import { downloadName } from '../bytes/download-name.ts';

export function downloadUrl(name: string, href: string): void {
  Object.assign(document.createElement('a'), { href, download: name }).click();
}

/** The file name includes the cluster, `subject`, `revision` and the current time. */
export function downloadBytes(
  bytes: Uint8Array,
  { subject, revision, extension }: { subject: string; revision: number; extension: string },
): void {
  const url = URL.createObjectURL(new Blob([bytes.slice()], { type: 'application/octet-stream' }));
  downloadUrl(downloadName({ ...session(), revision, timeMs: nowMs() }, subject, extension), url);
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
