/** Determines the initial members of a cluster. Only a member without data needs them. */
import { messageOf } from '../../base/error-text.ts';
import type { Config } from './config.ts';
import { ConfigError } from './errors.ts';
import { quoted } from './go-values.ts';
import { type MemberUrl, parseMemberUrl, urlTexts } from './member-url.ts';
import type { NameResolver } from './name-resolver.ts';
import { urlDifference } from './same-urls.ts';
import { splitList } from './secrets.ts';
import { discoveredPairs } from './srv-discovery.ts';
import { INITIAL_CLUSTER_HINT } from './value-hints.ts';

export interface InitialMember {
  readonly name: string;
  /** Sorted by text. */
  readonly peerUrls: readonly MemberUrl[];
}

export interface InitialCluster {
  /** This member, which is in `members`, too. */
  readonly own: InitialMember;
  readonly members: readonly InitialMember[];
}

/** Peer URLs of each name. */
export type UrlsByName = ReadonlyMap<string, readonly MemberUrl[]>;

/** The settings that identify the local member in the initial cluster. */
type LocalMemberConfig = Pick<Config, 'name' | 'initialClusterState' | 'initialAdvertisePeerUrls'>;

/**
 * The members of the cluster to bootstrap or join, validated as etcd does. Rejects with
 * CONFIG_INVALID. Not called for a member that has data, so its flags may be outdated.
 */
export async function initialClusterOf(
  config: Config,
  names: NameResolver,
): Promise<InitialCluster> {
  try {
    return await checkedCluster(await urlsByName(config, names), config, names);
  } catch (error) {
    const [separator] = /[,=]/.exec(config.name) ?? [];
    if (separator === undefined || !(error instanceof ConfigError)) throw error;
    throw error.withHint(
      `--name ${quoted(config.name)} contains ${separator === ',' ? 'a comma' : 'an equals sign'}, ` +
        'which is a separator in --initial-cluster; choose another name',
    );
  }
}

/** The cluster with these members, one of which must be `own`. Rejects with CONFIG_INVALID. */
export async function checkedCluster(
  urls: UrlsByName,
  own: LocalMemberConfig,
  names: NameResolver,
): Promise<InitialCluster> {
  const ownUrls = urls.get(own.name);
  if (ownUrls === undefined) throw noLocalName(own.name);
  if (own.initialClusterState === 'new') await checkAdvertised(own, ownUrls, names);
  checkDuplicates(urls, 'initial');
  const members = [...urls].map(([name, peerUrls]) => ({ name, peerUrls }));
  return { own: { name: own.name, peerUrls: ownUrls }, members };
}

/**
 * Parses the members that a discovery service returned, each as `name=URL,…`. Throws CONFIG_INVALID
 * for an invalid URL, or a duplicate name or URL.
 */
export function discoveredCluster(found: readonly string[], ownName: string): InitialCluster {
  const urls = new Map<string, readonly MemberUrl[]>();
  for (const text of found) {
    for (const [name, memberUrls] of discoveredUrls(text)) {
      if (urls.has(name)) {
        throw invalid(`discovery: found duplicate name ${quoted(name)}`);
      }
      urls.set(name, memberUrls);
    }
  }
  checkDuplicates(urls, 'discovery');
  const members = [...urls].map(([name, peerUrls]) => ({ name, peerUrls }));
  const own = members.find(({ name }) => name === ownName);
  if (own === undefined) throw noLocalName(ownName);
  return { own, members };
}

function discoveredUrls(text: string): UrlsByName {
  try {
    return parseInitialCluster(text);
  } catch (error) {
    throw new ConfigError('CONFIG_INVALID', 'discovery: invalid peer URL', error);
  }
}

async function urlsByName(config: Config, names: NameResolver): Promise<UrlsByName> {
  // Discovery runs later, once this member has an ID.
  if (config.discovery !== undefined) {
    return new Map([[config.name, config.initialAdvertisePeerUrls]]);
  }
  try {
    if (config.discoverySrv === '') return parseInitialCluster(config.initialCluster);
    const pairs = await discoveredPairs(config, names);
    const urls = parseInitialCluster(pairs.join(','));
    if (urls.has(config.name)) return urls;
  } catch (error) {
    const hint = config.discoverySrv === '' ? INITIAL_CLUSTER_HINT : undefined;
    throw invalid(`error setting up initial cluster: ${messageOf(error)}`).withHint(hint);
  }
  const name = quoted(config.name);
  throw invalid(
    `error setting up initial cluster: cannot find local etcd member ${name} in SRV records`,
  );
}

/** Reads `name=URL,name=URL`, where a name may come several times. Throws CONFIG_VALUE. */
export function parseInitialCluster(text: string): UrlsByName {
  const members = new Map<string, MemberUrl[]>();
  for (const pair of splitList(text)) {
    if (pair === '') continue;
    const equals = pair.indexOf('=');
    const name = equals < 0 ? pair : pair.slice(0, equals);
    const url = equals < 0 ? '' : pair.slice(equals + 1);
    members.getOrInsert(name, []).push(parseMemberUrl(url.trim()));
  }
  for (const urls of members.values()) urls.sort((a, b) => (a.text < b.text ? -1 : 1));
  return members;
}

async function checkAdvertised(
  { name, initialAdvertisePeerUrls }: LocalMemberConfig,
  own: readonly MemberUrl[],
  names: NameResolver,
): Promise<void> {
  const difference = await urlDifference(initialAdvertisePeerUrls, own, names);
  if (difference === undefined) return;
  const inCluster = urlTexts(own);
  const inFlag = urlTexts(initialAdvertisePeerUrls).sort();
  const pairs = (texts: readonly string[]): string =>
    texts.map((text) => `${name}=${text}`).join(',');
  const unadvertised = inCluster.filter((text) => !inFlag.includes(text));
  if (unadvertised.length > 0) {
    throw invalid(
      `--initial-cluster has ${pairs(unadvertised)} but missing from ` +
        `--initial-advertise-peer-urls=${inFlag.join(',')} (${difference})`,
    );
  }
  const unlisted = inFlag.filter((text) => !inCluster.includes(text));
  if (unlisted.length > 0) {
    // Like etcd's message, this prints the advertised URLs as the value of --initial-cluster.
    throw invalid(
      `--initial-advertise-peer-urls has ${unlisted.join(',')} but missing from ` +
        `--initial-cluster=${pairs(inFlag)}`,
    );
  }
  throw invalid(
    `failed to resolve ${inFlag.join(',')} to match --initial-cluster=${pairs(inFlag)} (${difference})`,
  );
}

function checkDuplicates(members: UrlsByName, source: 'discovery' | 'initial'): void {
  const pairs = [...members].flatMap(([name, urls]) => urls.map((url) => [name, url.text]));
  if (new Set(pairs.map(([, text]) => text)).size === pairs.length) return;
  const shown = pairs.map((pair) => pair.join('=')).sort();
  throw invalid(`${source} cluster ${shown.join(',')} has duplicate url`);
}

function noLocalName(name: string): ConfigError {
  return invalid(`couldn't find local name ${quoted(name)} in the initial cluster configuration`);
}

function invalid(message: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', message);
}
