/** Reads the files that `key-export.ts` and `etcdctl get --write-out=json` write. Loaded at the first import. */
import { syntaxErrorIn, type TextPosition } from './json-syntax.ts';
import type { KeyRecord } from './key-export.ts';
import type { Bytes } from './text.ts';
import { readable } from './value.ts';

export interface ImportedRecord extends KeyRecord {
  /** Why the record may not be what the file's author meant. */
  readonly doubt?:
    | { readonly kind: 'plainText'; readonly path: string; readonly text: string }
    | { readonly kind: 'noValues' };
}

/** `path` is a position such as `kvs[3].value`. */
export type KeyFileFault =
  | ({ readonly kind: 'syntax' } & TextPosition)
  | { readonly kind: 'noKeys' }
  | { readonly kind: 'truncated'; readonly keys: number; readonly total: number }
  | { readonly kind: 'base64' | 'missing' | 'duplicate' | 'lease'; readonly path: string };

export class KeyFileError extends Error {
  override readonly name = 'KeyFileError';
  readonly fault: KeyFileFault;

  constructor(fault: KeyFileFault) {
    super(JSON.stringify(fault));
    this.fault = fault;
  }
}

type Fields = Readonly<Record<string, unknown>>;

function parse(file: Uint8Array): Fields {
  // PowerShell redirects output as UTF-16.
  const encoding = { 255: 'utf-16le', 254: 'utf-16be' }[file[0] ?? 0] ?? 'utf-8';
  const text = new TextDecoder(encoding).decode(file);
  try {
    // etcdctl prints lease IDs as numbers, which JSON.parse would round.
    return (JSON.parse(text.replace(/("lease"\s*:\s*)(-?\d+)/g, '$1"$2"')) ?? {}) as Fields;
  } catch {
    throw new KeyFileError({ kind: 'syntax', ...syntaxErrorIn(text) });
  }
}

/** Stricter than `atob`, which accepts spaces, missing padding and leftover bits. */
function decodeBase64(field: unknown, path: string): Bytes {
  const text = typeof field === 'string' ? field.trim() : '?';
  const isWellFormed = text.length % 4 === 0 && /^[\da-z+/]*={0,2}$/i.test(text);
  if (isWellFormed && btoa(atob(text)) === text) return atob(text);
  throw new KeyFileError({ kind: 'base64', path });
}

/**
 * Matches words (`info`, `readOnly`, `admin123`), numbers and paths, but not base64 zeros (`AA`).
 */
const WORD = /^(?:(?:[A-Z]?[a-z]+(?:[A-Z][a-z]{2,})*|(?!AA)[A-Z]+)\d*|\d+|(?:\/[a-z\d]+)+\/?)$/;

/**
 * Detects plain text where base64 is expected: `true` and `/app/cfg` are valid base64, but decode
 * to binary data. In a generated file, which may have been edited, only {@link WORD} is flagged.
 */
function looksPlain(text: string, bytes: Bytes, isGenerated: boolean): boolean {
  const pattern = isGenerated ? WORD : /^[^=]{1,256}$/;
  return pattern.test(text) && readable(bytes) === undefined;
}

function readRecord(entry: Fields, at: number, isGenerated: boolean): ImportedRecord {
  const pathOf = (field: string): string => `kvs[${at}].${field}`;
  const { key: keyField = '', value: valueField = '', lease = '0' } = entry;
  const key = decodeBase64(keyField, pathOf('key'));
  if (key === '') throw new KeyFileError({ kind: 'missing', path: pathOf('key') });
  const value = decodeBase64(valueField, pathOf('value'));
  if (typeof lease !== 'string' || !/^-?\d{1,19}$/.test(lease))
    throw new KeyFileError({ kind: 'lease', path: pathOf('lease') });
  const record = { key, value, lease: BigInt.asIntN(64, BigInt(lease)) };
  const field = (['key', 'value'] as const).find((name) =>
    looksPlain((entry[name] ?? '') as string, record[name], isGenerated),
  );
  if (field === undefined) return record;
  return {
    ...record,
    doubt: { kind: 'plainText', path: pathOf(field), text: entry[field] as string },
  };
}

/** Throws a {@link KeyFileError} for a file that is malformed or incomplete. */
export function readKeyFile(file: Uint8Array): ImportedRecord[] {
  const { header, kvs, more, count } = parse(file);
  if (!Array.isArray(kvs) || kvs.length === 0) throw new KeyFileError({ kind: 'noKeys' });
  if (more === true)
    throw new KeyFileError({ kind: 'truncated', keys: kvs.length, total: Number(count ?? 0) });
  const entries = kvs.map((entry) => (entry ?? {}) as Fields);
  // etcdctl omits empty values, so the output of --keys-only looks like a file of empty values.
  const hasValues = entries.some(({ value }) => value !== undefined);
  const seen = new Set<Bytes>();
  return entries.map((entry, at) => {
    const record = readRecord(entry, at, header !== undefined);
    if (seen.has(record.key)) throw new KeyFileError({ kind: 'duplicate', path: `kvs[${at}].key` });
    seen.add(record.key);
    return hasValues ? record : { doubt: { kind: 'noValues' }, ...record };
  });
}
