/** Scans of key names that may take long. They run in slices, and yield to other requests. */
import { EMPTY_BYTES, equalBytes, keySuccessor } from '../../../base/bytes.ts';
import { utf8Text } from '../../../base/utf8.ts';
import { clipped, type KeyBrowser, type KeySpan, prefixSpan } from '../../../mvcc/index.ts';
import type {
  ChildrenRequest,
  ChildrenResponse,
  Folder,
  Hit,
  SearchRequest,
  SearchResponse,
} from '../../../pb/generated/console.ts';

export const FOLDERS_MAX = 500;
export const HITS_MAX = 1000;
/** Maximum number of keys that one request scans for folders. */
const NAMES_MAX = 20_000;
/** A response is truncated after this many bytes of keys. */
const RESPONSE_BYTES = 1024 * 1024;

export interface Walk {
  /** The keys that the caller may see. */
  readonly spans: readonly KeySpan[];
  /** Pauses if the time slice is used up, then returns the current index. Rejects if cancelled. */
  readonly step: () => Promise<KeyBrowser>;
}

function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/**
 * The folders directly below a prefix. A folder that holds only one subfolder is merged with it.
 */
export async function children(
  { prefix, separator, from }: ChildrenRequest,
  { spans, step }: Walk,
): Promise<ChildrenResponse> {
  const folders: Folder[] = [];
  let next: Uint8Array | undefined = separator.length === 0 ? undefined : from;
  // Between consecutive folders, reading one key ahead is enough to find the next folder.
  let [names, bytes, ahead] = [0, 0, 1];
  // A leading separator, as in `/a`, does not delimit a folder.
  const endOf = (key: Uint8Array) => asBuffer(key).indexOf(separator, Math.max(prefix.length, 1));
  while (
    next !== undefined &&
    folders.length < FOLDERS_MAX &&
    names < NAMES_MAX &&
    bytes < RESPONSE_BYTES
  ) {
    const browser = await step();
    const keys: Uint8Array[] = browser.keys(
      clipped(spans, { start: next, end: undefined }),
      0,
      ahead,
    );
    const first = keys.find((key) => endOf(key) >= 0);
    names += keys.length;
    ahead = first === undefined ? Math.min(2 * ahead, 256) : 1;
    if (first === undefined) {
      const last = keys.at(-1);
      next = last && keySuccessor(last);
      continue;
    }
    const whole = prefixSpan(first.subarray(0, endOf(first) + separator.length));
    folders.push(collapsedFolder(browser, clipped(spans, whole), separator));
    bytes += first.length;
    next = whole.end;
  }
  return { folders, next: next ?? EMPTY_BYTES };
}

function collapsedFolder(
  browser: KeyBrowser,
  spans: readonly KeySpan[],
  separator: Uint8Array,
): Folder {
  const keys = browser.count(spans);
  const [first = EMPTY_BYTES] = browser.keys(spans, 0, 1);
  const [last = EMPTY_BYTES] = browser.keys(spans, keys - 1, 1);
  const differs = first.findIndex((byte, at) => byte !== last[at]);
  const common = differs < 0 ? first : first.subarray(0, differs);
  return {
    prefix: common.subarray(0, asBuffer(common).lastIndexOf(separator) + separator.length),
    keys,
  };
}

/**
 * The keys that contain a text, ignoring case. The key that equals it comes first, and deleted keys
 * fill the room that live ones leave.
 */
export async function search(
  { text, limit }: SearchRequest,
  { spans, step }: Walk,
): Promise<SearchResponse> {
  const hitsMax = Math.min(limit || HITS_MAX, HITS_MAX);
  const [live, deleted] = [new Hits(hitsMax), new Hits(hitsMax)];
  const matches = matcherOf(text);
  const visit = (key: Uint8Array, isLive: boolean): void => {
    if (matches(key) && !equalBytes(key, text))
      (isLive ? live : deleted).add({ key, isDeleted: !isLive });
  };
  for (const exact of clipped(spans, { start: text, end: keySuccessor(text) }))
    (await step()).walk(exact, 1, (key, isLive) => live.add({ key, isDeleted: !isLive }));
  for (const span of spans) {
    for (let start: Uint8Array | undefined = span.start; start !== undefined && !live.more;)
      start = (await step()).walk({ start, end: span.end }, 500, visit);
  }
  for (const hit of deleted.hits) live.add(hit);
  return { hits: live.hits, more: live.more || deleted.more };
}

/** As many hits as fit into a response. */
class Hits {
  readonly hits: Hit[] = [];
  more = false;
  readonly #hitsMax: number;
  #bytes = 0;

  constructor(hitsMax: number) {
    this.#hitsMax = hitsMax;
  }

  add(hit: Hit): void {
    this.more ||= this.hits.length === this.#hitsMax || this.#bytes > RESPONSE_BYTES;
    if (this.more) return;
    this.hits.push(hit);
    this.#bytes += hit.key.length;
  }
}

const LOWER_CASE = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte,
);
const lowerCase = (byte: number): number => LOWER_CASE[byte] as number;

/** Case-insensitive matcher. It decodes keys, which is slow, only for non-ASCII cased letters. */
function matcherOf(text: Uint8Array): (key: Uint8Array) => boolean {
  const decoded = utf8Text(text)?.toLowerCase() ?? '';
  if (/(?![a-z])\p{Ll}/u.test(decoded))
    return (key) => asBuffer(key).toString().toLowerCase().includes(decoded);
  const lower = Uint8Array.from(text, lowerCase);
  return (key) => contains(key, lower);
}

/** For a short key, creating a Buffer costs several times as much as the comparison. */
function contains(key: Uint8Array, lower: Uint8Array): boolean {
  if (key.length > 128) return asBuffer(key.map(lowerCase)).includes(asBuffer(lower));
  for (let at = 0; at + lower.length <= key.length; at++) {
    let same = 0;
    while (same < lower.length && LOWER_CASE[key[at + same] as number] === lower[same]) same++;
    if (same === lower.length) return true;
  }
  return false;
}
