/**
 * The key and the value by which a proxy registers, as etcd's client library writes them
 * (`naming/endpoints`).
 */
import { utf8Bytes } from '../../base/utf8.ts';

/** The registration that a proxy publishes. */
export interface ProxyRecord {
  /** Where clients reach the proxy. */
  readonly address: string;
  /** Name of the machine that it runs on. */
  readonly name: string;
}

export function proxyKey(prefix: string, address: string): Uint8Array {
  return utf8Bytes(`${prefix}/${address}`);
}

export function proxyValue({ address, name }: ProxyRecord): Uint8Array {
  const record = { Op: 0, Addr: address, Metadata: JSON.stringify({ name }) };
  return utf8Bytes(JSON.stringify(record));
}

/** Reads the value of a registered proxy; undefined for any other value. */
export function readProxyValue(value: Uint8Array): ProxyRecord | undefined {
  const record = fieldsOf(Buffer.from(value).toString());
  const { name } = fieldsOf(record['Metadata']);
  const { Addr: address } = record;
  return typeof address === 'string' && typeof name === 'string' ? { address, name } : undefined;
}

/** Parses a JSON object. Returns `{}` for any other input. */
function fieldsOf(text: unknown): Readonly<Record<string, unknown>> {
  if (typeof text !== 'string') return {};
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === 'object' && parsed !== null ? { ...parsed } : {};
  } catch {
    return {};
  }
}
