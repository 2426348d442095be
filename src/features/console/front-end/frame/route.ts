/** Hash routes, such as `#/keys//shop/a@r12?in=/shop/`. They are never sent to the server. */
import { signal } from '@preact/signals';
import { type Bytes, hexOf } from '../bytes/text.ts';

export const PAGES = [
  'cluster',
  'keys',
  'live',
  'leases',
  'clients',
  'limits',
  'access',
  'usage',
  'care',
  'charts',
] as const;
export type PageName = (typeof PAGES)[number];

export interface Place {
  /** A key, a lease or a user. */
  readonly item: Bytes;
  readonly revision: number;
  readonly folder: Bytes | undefined;
}

const encoded = (bytes: Bytes): string => bytes.replace(/[^\w/.:-]/g, (byte) => `%${hexOf(byte)}`);
const decoded = (text: string): Bytes =>
  text.replace(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );

export function href(
  page: PageName,
  { item = '', revision = 0, folder }: Partial<Place> = {},
): string {
  return `#/${page}/${encoded(item)}${revision > 0 ? `@r${revision}` : ''}${folder === undefined ? '' : `?in=${encoded(folder)}`}`;
}

function current(): Place & { readonly page: PageName | undefined } {
  const [, name, item = '', revision = '0', folder] =
    /^#\/(\w+)\/?(.*?)(?:@r(\d{1,15}))?(?:\?in=(.*))?$/.exec(location.hash) ?? [];
  const page = PAGES.find((one) => one === name);
  return {
    page,
    item: decoded(item),
    revision: Number(revision),
    folder: folder === undefined ? undefined : decoded(folder),
  };
}

export const route = signal(current());

addEventListener('hashchange', () => {
  route.value = current();
});

export function go(page: PageName, place?: Partial<Place>): void {
  location.hash = href(page, place);
  route.value = current();
}
