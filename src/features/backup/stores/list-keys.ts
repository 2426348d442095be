/**
 * Lists a bucket completely, or fails (BACKUP-I17). The SDK's paginator takes a page without a token for
 * the last one, even if it is truncated, and follows a repeated token for ever.
 */
import {
  ListObjectsCommand,
  type ListObjectsOutput,
  ListObjectsV2Command,
  type S3Client,
} from '@aws-sdk/client-s3';
import { BackupError } from '../backup-error.ts';

/** Pages in a row without a new key. A versioned bucket sends such pages while it skips delete markers. */
const IDLE_PAGES_MAX = 10_000;

type Page = Pick<ListObjectsOutput, 'Contents' | 'CommonPrefixes' | 'IsTruncated'>;
/** Returns the page at `cursor`, and the cursor of the next page, if the server gives one. */
type ReadPage = (cursor: string | undefined) => Promise<[Page, string | undefined]>;

/** The keys and common prefixes, each once. */
export async function listKeys(
  client: S3Client,
  request: { Bucket: string; Prefix: string; Delimiter: string | undefined },
): Promise<string[]> {
  const byToken: ReadPage = async (ContinuationToken) => {
    const page = await client.send(new ListObjectsV2Command({ ...request, ContinuationToken }));
    return [page, page.NextContinuationToken];
  };
  // A server that has only version 1 of the call responds to version 2 with its first page.
  const byMarker: ReadPage = async (Marker) => {
    const page = await client.send(new ListObjectsCommand({ ...request, Marker }));
    const last = [page.Contents?.at(-1)?.Key ?? '', page.CommonPrefixes?.at(-1)?.Prefix ?? ''];
    const { NextMarker = '', IsTruncated = false } = page;
    return [page, IsTruncated ? NextMarker || last.sort()[1] : undefined];
  };
  const keys = (await readPages(byToken)) ?? (await readPages(byMarker));
  if (keys !== undefined) return keys;
  throw new BackupError(
    'BACKUP_STORE',
    `s3://${request.Bucket}/${request.Prefix}: the listing is truncated, and the server continues it neither by token nor by marker; ` +
      'check any proxy in front of it, or copy the files to a directory and use that as --backup-url',
  );
}

/** Undefined if the pages do not lead to the end. */
async function readPages(read: ReadPage): Promise<string[] | undefined> {
  const [keys, cursors] = [new Set<string>(), new Set<string>()];
  let cursor: string | undefined;
  for (let idlePages = 0; idlePages < IDLE_PAGES_MAX;) {
    const [page, next = ''] = await read(cursor);
    const known = keys.size;
    for (const { Key = '' } of page.Contents ?? []) keys.add(Key);
    for (const { Prefix = '' } of page.CommonPrefixes ?? []) keys.add(Prefix);
    if (next === '') return page.IsTruncated === true ? undefined : [...keys];
    // Some servers echo the token on the last page.
    if (cursors.has(next)) return page.IsTruncated === false ? [...keys] : undefined;
    cursors.add((cursor = next));
    idlePages = keys.size > known ? 0 : idlePages + 1;
  }
  return undefined;
}
