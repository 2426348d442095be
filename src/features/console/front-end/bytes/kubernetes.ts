/** Reads the objects that a Kubernetes API server has stored, by a table of field numbers and names. */
import { type Bytes, shown, textOf } from './text.ts';

/**
 * Each message is a comma-separated list of `name:type`, ordered by field number from 1. A type is
 * a message index or a letter of SCALARS, prefixed with `[` for a list, `{` for a map, or `*` if
 * its zero value is significant. A field without a name is inlined into its parent.
 */
export interface KubernetesTable {
  /** Message indexes by `group/version/Kind`, where `group` is the API group's first word. */
  readonly kinds: Readonly<Record<string, number>>;
  readonly messages: readonly string[];
}

export type KubernetesObject = Record<string, unknown>;
type WireValue = Bytes | bigint;

function* wireFields(message: WireValue | undefined): Generator<[number, WireValue]> {
  const bytes = typeof message === 'string' ? message : '';
  let at = 0;
  const varint = (): bigint => {
    for (let [value, shift] = [0n, 0n]; at < bytes.length && shift < 70n; shift += 7n) {
      const byte = bytes.charCodeAt(at++);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
    throw new RangeError('a number without an end');
  };
  while (at < bytes.length) {
    const tag = Number(varint());
    const value = varint();
    const length = (tag & 7) === 2 ? Number(value) : 0;
    if ((tag & 5) !== 0 || length < 0 || at + length > bytes.length)
      throw new RangeError('no field');
    at += length;
    yield [tag >>> 3, (tag & 7) === 2 ? bytes.slice(at - length, at) : value];
  }
}

function field(message: WireValue | undefined, number: number): WireValue | undefined {
  return new Map(wireFields(message)).get(number);
}

function text(value: WireValue = ''): string {
  return textOf(String(value)) ?? shown(String(value));
}

function time(value: WireValue): string {
  if (value === '') return '';
  const micros = Math.floor(Number(field(value, 2) ?? 0) / 1000);
  const seconds = new Date(1000 * Number(field(value, 1) ?? 0)).toISOString().slice(0, -5);
  return `${seconds}${micros === 0 ? '' : `.${String(micros).padStart(6, '0')}`}Z`;
}

function embeddedJson(value: WireValue): unknown {
  const raw = text(field(value, 1));
  return raw.startsWith('{') ? JSON.parse(raw) : raw;
}

const SCALARS: Readonly<Record<string, (value: WireValue) => unknown>> = {
  s: text,
  i: (value) => value,
  b: (value) => value !== 0n,
  y: (value) => btoa(String(value)),
  t: time,
  j: embeddedJson,
  q: (value) => text(field(value, 1)),
  o: (value) => (field(value, 1) === 1n ? text(field(value, 3)) : (field(value, 2) ?? 0n)),
  '?': (value) => (typeof value === 'string' ? text(value) : value),
};

function decoded(table: KubernetesTable, type: string, message: WireValue = ''): unknown {
  const scalar = SCALARS[type];
  if (scalar !== undefined) return scalar(message);
  const fields = table.messages[Number(type)]?.split(',') ?? [];
  const object: KubernetesObject = {};
  for (const [number, value] of wireFields(message)) {
    // Unknown fields, from a newer Kubernetes, are shown by their numbers.
    const [, name = `field${number}`, shape = '[', inner = '?'] =
      /^(.*):([[{*]?)(.+)$/.exec(fields[number - 1] ?? '') ?? [];
    place(object, { name, shape }, value, (bytes) => decoded(table, inner, bytes));
  }
  return object;
}

function place(
  object: KubernetesObject,
  { name, shape }: { name: string; shape: string },
  value: WireValue,
  read: (value: WireValue | undefined) => unknown,
): void {
  if (shape === '{') {
    object[name] ??= Object.create(null);
    (object[name] as KubernetesObject)[text(field(value, 1))] = read(field(value, 2));
    return;
  }
  const one = read(value);
  if (shape === '[') ((object[name] ??= []) as unknown[]).push(one);
  else if (name === '') Object.assign(object, one);
  else if (shape === '*' || (one !== '' && one !== 0n && one !== false)) object[name] = one;
}

/** Undefined for a value that is encrypted or corrupt. */
export function kubernetesObject(
  table: KubernetesTable,
  value: Bytes,
): KubernetesObject | undefined {
  try {
    if (!value.startsWith('k8s\0')) return JSON.parse(text(value)) as KubernetesObject;
    const type = field(value.slice(4), 1);
    const [apiVersion, kind] = [text(field(type, 1)), text(field(type, 2))];
    const version = apiVersion.includes('/')
      ? apiVersion.replace(/\.[^/]*/, '')
      : `core/${apiVersion}`;
    const index = table.kinds[`${version}/${kind}`] ?? table.kinds['meta/v1/PartialObjectMetadata'];
    return {
      apiVersion,
      kind,
      ...(decoded(table, String(index), field(value.slice(4), 2)) as object),
    };
  } catch {
    return undefined;
  }
}

const BARE = /^(?!(?:true|false|null|yes|no|on|off|y|n)$)[a-z/](?:[\w./@-]|:(?=\w))*$/i;

function scalarText(value: unknown): string {
  if (typeof value === 'bigint' || (typeof value === 'string' && BARE.test(value)))
    return String(value);
  return JSON.stringify(value);
}

function isBlock(value: unknown): value is object {
  return typeof value === 'object' && value !== null && Object.keys(value).length > 0;
}

export function yamlOf(value: unknown, indent = ''): string {
  if (!isBlock(value)) return scalarText(value);
  const deeper = `${indent}  `;
  const lines = Object.entries(value).map(([name, one]: [string, unknown]) => {
    if (Array.isArray(value)) return `- ${yamlOf(one, deeper)}`;
    const below = Array.isArray(one) ? indent : deeper;
    return `${scalarText(name)}:${isBlock(one) ? `\n${below}` : ' '}${yamlOf(one, below)}`;
  });
  return lines.join(`\n${indent}`);
}
