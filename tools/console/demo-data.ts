/** A small shop and a small Kubernetes, made up, for the demo and for tests. */
import { createHash } from 'node:crypto';

/** Calls the JSON API of a member. Fields with keys and values are given as text or bytes. */
export function jsonApi(url: string, token = '') {
  const encoded = function (this: Record<string, unknown>, name: string, value: unknown): unknown {
    return ['key', 'value', 'range_end'].includes(name)
      ? Buffer.from(this[name] as string).toString('base64')
      : value;
  };
  return async <Answer = Record<string, string>>(
    path: string,
    request: object = {},
  ): Promise<Answer> => {
    const answer = await fetch(`${url}/v3/${path}`, {
      method: 'POST',
      headers: token === '' ? {} : { authorization: token },
      body: JSON.stringify(request, encoded),
    });
    if (!answer.ok) throw new RangeError(`${path}: ${await answer.text()}`);
    return (await answer.json()) as Answer;
  };
}

export type JsonApi = ReturnType<typeof jsonApi>;

export async function putAll(
  api: JsonApi,
  rows: readonly { key: string | Buffer; value: string | Buffer }[],
): Promise<void> {
  for (let at = 0; at < rows.length; at += 128) {
    await api('kv/txn', {
      success: rows.slice(at, at + 128).map((request_put) => ({ request_put })),
    });
  }
}

interface ByNumber {
  readonly [field: number]: string | number | ByNumber;
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))];
}

function message(fields: ByNumber): Buffer {
  const parts = Object.entries(fields).map(([number, value]: [string, ByNumber[0]]) => {
    if (typeof value === 'number') return [...varint(8 * Number(number)), ...varint(value)];
    const bytes = typeof value === 'string' ? Buffer.from(value) : message(value);
    return [...varint(8 * Number(number) + 2), ...varint(bytes.length), ...bytes];
  });
  return Buffer.from(parts.flat());
}

function stored(kind: string, name: string, body: ByNumber) {
  const owner = kind === 'Pod' && { 13: { 1: 'ReplicaSet', 3: 'web-7c9d', 5: 'apps/v1' } };
  const metadata = {
    1: name,
    3: 'default',
    8: { 1: 1_790_000_000 },
    11: { 1: 'app', 2: 'web' },
    ...owner,
  };
  const value = Buffer.concat([
    Buffer.from('k8s\0'),
    message({ 1: { 1: 'v1', 2: kind }, 2: { 1: metadata, ...body } }),
  ]);
  return { key: `/registry/${kind.toLowerCase()}s/default/${name}`, value };
}

const tag = (at: number): string => createHash('sha1').update(String(at)).digest('hex').slice(0, 8);
const pod = (name: string) =>
  stored('Pod', name, {
    2: { 2: { 1: 'web', 2: 'nginx:1.29', 6: { 3: 8080, 4: 'TCP' } }, 10: 'node-1' },
    3: { 1: 'Running' },
  });
const product = (name: string, price: number) => ({
  key: `/shop/products/${name}`,
  value: JSON.stringify({ name, price, currency: 'EUR', stock: 40 }),
});
const basket = (at: number) => ({
  key: `/shop/baskets/${at % 60}`,
  value: JSON.stringify({ items: 1 + (at % 7), total: 3 * (at % 31) }),
});

export function fillPods(api: JsonApi, count: number): Promise<void> {
  return putAll(
    api,
    Array.from({ length: count }, (_, at) => pod(`web-7c9d-${tag(at)}`)),
  );
}

/** Each user has its name as its password; auth stays off. Returns the lease of the services. */
export async function fill(api: JsonApi): Promise<string> {
  await putAll(api, [
    pod('web'),
    stored('Secret', 'database', { 2: { 1: 'password', 2: 'made-up' }, 3: 'Opaque' }),
    stored('ConfigMap', 'web', { 2: { 1: 'LOG_LEVEL', 2: 'info' } }),
    ...Array.from({ length: 60 }, (_, at) => basket(at)),
    ...['coffee', 'cocoa', 'honey', 'mate', 'oolong', 'sugar'].map((name, at) =>
      product(name, 4 + at),
    ),
    { key: '/config/shop.yaml', value: 'checkout:\n  timeout: 30s\n  retries: 3\nbanner: 欢迎\n' },
    { key: '/config/fingerprint', value: createHash('sha256').digest() },
  ]);
  for (const price of [10, 11, 12]) await api('kv/put', product('tea', price));
  for (const [name, key, permType] of [
    ['shop', '/shop/', 'READWRITE'],
    ['viewer', '/config/', 'READ'],
  ] as const) {
    await api('auth/role/add', { name });
    await api('auth/role/grant', {
      name,
      perm: { permType, key, range_end: `${key.slice(0, -1)}0` },
    });
  }
  for (const [name, role] of [
    ['root', 'root'],
    ['checkout', 'shop'],
    ['monitor', 'viewer'],
  ]) {
    await api('auth/user/add', { name, password: name });
    await api('auth/user/grant', { user: name, role });
  }
  const { ID = '' } = await api('lease/grant', { TTL: 600 });
  for (const at of [1, 2])
    await api('kv/put', { key: `/services/web/${at}`, value: `192.0.2.${at}:8080`, lease: ID });
  return ID;
}

/** A quarter of a second in the life of the shop. */
export async function stir(api: JsonApi, step: number, lease: string): Promise<void> {
  const customers = 3 + 2 * Math.sin(step / 25) + Math.sin(step / 7);
  for (let at = 0; at < customers; at++) await api('kv/range', { key: '/shop/products/tea' });
  if (step % 6 < customers) await api('kv/put', basket(7 * step));
  if (step % 40 !== 0) return;
  await api('lease/keepalive', { ID: lease });
  const { ID } = await api('lease/grant', { TTL: 45 });
  await api('kv/put', { key: `/shop/sessions/${tag(step)}`, value: 'open', lease: ID });
}
