/** Steps and queries that several of the console's tests share. */
import type { ConsoleMember } from './console-member.ts';
import type { Visitor } from './visitor.ts';

export const countOf = async (member: ConsoleMember, prefix: string) =>
  (await member.call('Page', { prefix })).total;
export const leaseOf = async (member: ConsoleMember, key: string) =>
  (await member.call('Range', { key })).kvs[0]?.lease;
export const grant = async (member: ConsoleMember) =>
  (await member.call('LeaseGrant', { TTL: 900 })).ID;

export async function preview(v: Visitor, prefix: string, length: number): Promise<void> {
  const kvs = Array.from({ length }, (_, at) => ({
    key: btoa(`${prefix}${100_000 + at}`),
    value: btoa('a value'),
  }));
  const buffer = Buffer.from(JSON.stringify({ header: {}, kvs }));
  await v.open('keys');
  await v.menu('All keys', 'Import');
  await v.page.getByLabel('File').setInputFiles({ name: 'k.json', mimeType: 'text/plain', buffer });
  await v.press('Preview');
}

/** Holds back the requests to `path` after the first `passed`. Resolves to a function that releases them. */
export async function hold(v: Visitor, path: RegExp, passed: number) {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  let count = 0;
  await v.page.route(path, async (route) => {
    if (count++ >= passed) await released;
    await route.continue();
  });
  return release;
}

export async function deleteFolder(v: Visitor, prefix: string): Promise<void> {
  await v.open(`keys/?in=${prefix}`);
  await v.menu(prefix, 'Delete folder');
  await v.type(/^Type/, prefix);
}
