/** Parses a certificate's subject alternative names (SANs; RFC 5280 section 4.2.1.6). */
import { SocketAddress } from 'node:net';
import { elementAt, elementsIn, expect, malformed, SEQUENCE } from './der.ts';

export interface AlternativeNames {
  /** The extension's raw DER, as a Latin-1 string. */
  readonly encoded: string;
  readonly dnsNames: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
  /** 4 or 16 bytes each. */
  readonly addresses: readonly Buffer[];
}

const EMAIL = 0x81;
const DNS = 0x82;
const URI = 0x86;
const ADDRESS = 0x87;

/** Reads the value of the extension; names of other kinds are left out. Throws TLS_DER. */
export function alternativeNames(value: Buffer): AlternativeNames {
  const all = elementsIn(value, expect(SEQUENCE, elementAt(value, 0, value.length)));
  const bytesOf = (nameTag: number): Buffer[] =>
    all.filter(({ tag }) => tag === nameTag).map(({ start, end }) => value.subarray(start, end));
  const texts = (nameTag: number): string[] =>
    bytesOf(nameTag).map((bytes) => {
      if (bytes.some((byte) => byte > 0x7f)) throw malformed();
      return bytes.toString('latin1');
    });
  const addresses = bytesOf(ADDRESS);
  if (addresses.some(({ length }) => length !== 4 && length !== 16)) throw malformed();
  return {
    encoded: value.toString('latin1'),
    dnsNames: texts(DNS),
    emails: texts(EMAIL),
    uris: texts(URI),
    addresses,
  };
}

/** An address of 4 or 16 bytes as text: `10.0.0.1`, `2001:db8::1`. */
export function addressText(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');
  const groups = Array.from({ length: 8 }, (_, at) => bytes.readUInt16BE(at * 2).toString(16));
  return new SocketAddress({ address: groups.join(':'), family: 'ipv6' }).address;
}
