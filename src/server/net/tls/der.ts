/**
 * A zero-copy reader for DER (X.690), the encoding of certificates and CRLs. Throws TLS_DER on
 * malformed input.
 */
import { TlsError } from './tls-error.ts';

export const BOOLEAN = 0x01;
export const INTEGER = 0x02;
export const OCTET_STRING = 0x04;
export const SEQUENCE = 0x30;

/** One DER tag-length-value element. */
export interface DerElement {
  readonly tag: number;
  /** Offset of the tag. */
  readonly at: number;
  /** The contents after tag and length are at `[start, end)`. */
  readonly start: number;
  readonly end: number;
}

/** Reads the element at offset `at`. It must have a definite length and end by `limit`. */
export function elementAt(der: Buffer, at: number, limit: number): DerElement {
  const tag = der[at];
  const first = der[at + 1];
  if (tag === undefined || first === undefined) throw malformed();
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  if (first === 0x80 || lengthBytes > 4 || at + 2 + lengthBytes > limit) throw malformed();
  const length = lengthBytes === 0 ? first : der.readUIntBE(at + 2, lengthBytes);
  const start = at + 2 + lengthBytes;
  const end = start + length;
  if (end > limit) throw malformed();
  return { tag, at, start, end };
}

/** The children of a constructed element. */
export function elementsIn(der: Buffer, { start, end }: DerElement): DerElement[] {
  const found: DerElement[] = [];
  for (let at = start; at < end;) {
    const element = elementAt(der, at, end);
    found.push(element);
    at = element.end;
  }
  return found;
}

/** Returns `element`. Throws TLS_DER if it is missing or has another tag. */
export function expect(tag: number, element: DerElement | undefined): DerElement {
  if (element?.tag !== tag) throw malformed();
  return element;
}

export function malformed(): TlsError {
  return new TlsError('TLS_DER', 'malformed DER');
}
