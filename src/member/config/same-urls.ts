/**
 * Compares two lists of peer URLs after resolving their host names, as etcd does. `localhost` and
 * unix sockets are compared literally.
 */

import { messageOf } from '../../base/error-text.ts';
import { retry } from '../../base/retry.ts';
import { ConfigError } from './errors.ts';
import { quoted } from './go-values.ts';
import type { MemberUrl } from './member-url.ts';
import type { NameResolver } from './name-resolver.ts';

/**
 * DNS lookups are retried: a name may not resolve yet while the cluster's machines are starting.
 */
const ATTEMPTS_MAX = 30;
const RETRY_MS = 1000;

/** etcd's message for how the two lists differ; undefined if they are equivalent. */
export async function urlDifference(
  a: readonly MemberUrl[],
  b: readonly MemberUrl[],
  names: NameResolver,
): Promise<string | undefined> {
  const [given, other] = [textsOf(a), textsOf(b)];
  if (given.length !== other.length) return `len(${listed(given)}) != len(${listed(other)})`;
  if (firstDifference(given, other) === undefined) return undefined;
  try {
    const resolved = [await resolvedTexts(a, names), await resolvedTexts(b, names)] as const;
    const differing = firstDifference(...resolved);
    if (differing === undefined) return undefined;
    return `resolved urls: ${quoted(differing[0])} != ${quoted(differing[1])}`;
  } catch (error) {
    return messageOf(error);
  }
}

function textsOf(urls: readonly MemberUrl[]): string[] {
  return urls.map(({ text }) => text).sort();
}

function listed(texts: readonly string[]): string {
  return `[${texts.map(quoted).join(' ')}]`;
}

function firstDifference(
  a: readonly string[],
  b: readonly string[],
): readonly [string, string] | undefined {
  const at = a.findIndex((text, index) => text !== b[index]);
  return at < 0 ? undefined : [a[at] ?? '', b[at] ?? ''];
}

async function resolvedTexts(urls: readonly MemberUrl[], names: NameResolver): Promise<string[]> {
  const texts: string[] = [];
  for (const url of urls) texts.push(await resolvedText(url, names));
  return texts.sort();
}

async function resolvedText(url: MemberUrl, names: NameResolver): Promise<string> {
  if (!('host' in url) || url.host === 'localhost') return url.text;
  try {
    const address = await retry(() => resolvedAddress(url, names), {
      pause: (ms) => names.pause(ms),
      delayMs: (_error, failures) => (failures < ATTEMPTS_MAX ? RETRY_MS : undefined),
    });
    return `${url.scheme}://${address}`;
  } catch (error) {
    const text = `failed to resolve ${quoted(url.text)} (${messageOf(error)})`;
    throw new ConfigError('CONFIG_INVALID', text, error);
  }
}

/** Resolves the host and returns `address:port` in canonical form, for comparison. */
export async function resolvedAddress(
  { host, port }: { readonly host: string; readonly port: number },
  names: NameResolver,
): Promise<string> {
  return hostAndPort(canonicalAddress(await names.address(host)), port);
}

/** Formats an address as Go does: `0:0:0:0:0:0:0:1` as `::1`, `::ffff:1.2.3.4` as `1.2.3.4`. */
function canonicalAddress(address: string): string {
  const [ip = '', zone] = address.split('%');
  if (!ip.includes(':') || !URL.canParse(`http://[${ip}]`)) return address;
  const short = new URL(`http://[${ip}]`).hostname.slice(1, -1);
  const mapped = /^::ffff:([\da-f]+):([\da-f]+)$/.exec(short);
  if (mapped !== null) {
    const words = mapped.slice(1).map((word) => Number.parseInt(word, 16));
    return words.flatMap((word) => [word >> 8, word & 0xff]).join('.');
  }
  return zone === undefined ? short : `${short}%${zone}`;
}

/** `host:port`, with brackets around an IPv6 address. */
export function hostAndPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
