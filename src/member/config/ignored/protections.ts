/**
 * The rule that no setting which protects access or backups is ignored, unless the same protection
 * is in effect anyway (CFG-I6). Members, both proxies, the library, a reload and the dry run share it.
 */
import { ConfigError } from '../errors.ts';
import type { FlagName, FlagValues } from '../flag-table.ts';
import { isSecure } from '../listen-points.ts';
import type { MemberUrl } from '../member-url.ts';
import type { Assignment } from '../sources/assignment.ts';
import { peerTls } from '../tls/peer-tls-config.ts';
import { isChanged } from '../unbuilt.ts';
import type { WrittenSetting } from './written-settings.ts';

/** How a port treats those who connect. `unused` is the peer port of a v2 proxy. */
type PortState = 'unused' | 'plain' | 'encrypted' | 'verifying';

interface InEffect {
  readonly values: FlagValues;
  readonly client: PortState;
  readonly peer: PortState;
}

/** For each protecting flag: whether `wanted` asks for a protection that is missing. */
type Protections = {
  readonly [Name in FlagName]?: (wanted: FlagValues[Name], inEffect: InEffect) => boolean;
};

const isOpen = (port: PortState): boolean => port === 'plain' || port === 'encrypted';
const hasTls = ({ client, peer }: InEffect): boolean =>
  [client, peer].some((port) => port === 'encrypted' || port === 'verifying');
const hasBackup = ({ values }: InEffect): boolean => values['backup-url'] !== '';
const hasDiscovery = ({ values }: InEffect): boolean => values['discovery-endpoints'].length > 0;

/** Whether the allowlist `used` admits more than `wanted`. An empty list, or `*`, admits all. */
function admitsMore(wanted: readonly string[], used: readonly string[]): boolean {
  const admitsAll = (list: readonly string[]): boolean => list.join() === '' || list.includes('*');
  return !admitsAll(wanted) && (admitsAll(used) || used.some((name) => !wanted.includes(name)));
}

/** Whether `used` has a URL without TLS, although `wanted` has none, or has TLS where `used` has none. */
function lacksTls(wanted: readonly MemberUrl[], used: readonly MemberUrl[]): boolean {
  if (!wanted.some(isSecure) || used.every(isSecure)) return false;
  return wanted.every(isSecure) || !used.some(isSecure);
}

const PROTECTIONS: Protections = {
  'listen-client-urls': (urls, { values }) => lacksTls(urls, values['listen-client-urls']),
  'listen-client-http-urls': (urls, { values }) =>
    lacksTls(urls, values['listen-client-http-urls']),
  'listen-console-urls': (urls, { values }) => lacksTls(urls, values['listen-console-urls']),
  'cert-file': (_, { client }) => client === 'plain',
  'key-file': (_, { client }) => client === 'plain',
  'auto-tls': (isOn, { client }) => isOn && client === 'plain',
  'client-cert-auth': (isOn, { client }) => isOn && isOpen(client),
  // Without a CA file, a certificate of any public CA would be accepted.
  'trusted-ca-file': (_, { client, values }) => isOpen(client) || values['trusted-ca-file'] === '',
  'client-crl-file': (_, { client, values }) => isOpen(client) || values['client-crl-file'] === '',
  'client-cert-allowed-cn': (names, { values }) =>
    admitsMore(names, values['client-cert-allowed-cn']),
  'client-cert-allowed-hostname': (names, { values }) =>
    admitsMore(names, values['client-cert-allowed-hostname']),

  'listen-peer-urls': (urls, { peer, values }) =>
    peer !== 'unused' && lacksTls(urls, values['listen-peer-urls']),
  'peer-cert-file': (_, { peer }) => peer === 'plain',
  'peer-key-file': (_, { peer }) => peer === 'plain',
  'peer-auto-tls': (isOn, { peer }) => isOn && peer === 'plain',
  'peer-client-cert-auth': (isOn, { peer }) => isOn && isOpen(peer),
  'peer-trusted-ca-file': (_, { peer, values }) =>
    peer !== 'unused' && (isOpen(peer) || values['peer-trusted-ca-file'] === ''),
  'peer-crl-file': (_, { peer, values }) =>
    peer !== 'unused' && (isOpen(peer) || values['peer-crl-file'] === ''),
  'peer-cert-allowed-cn': (names, { peer, values }) =>
    peer !== 'unused' && admitsMore(names, values['peer-cert-allowed-cn']),
  'peer-cert-allowed-hostname': (names, { peer, values }) =>
    peer !== 'unused' && admitsMore(names, values['peer-cert-allowed-hostname']),

  'tls-min-version': (version, inEffect) =>
    hasTls(inEffect) && version === 'TLS1.3' && inEffect.values['tls-min-version'] !== version,
  'cipher-suites': (suites, inEffect) =>
    hasTls(inEffect) &&
    inEffect.values['tls-min-version'] !== 'TLS1.3' &&
    admitsMore(suites, inEffect.values['cipher-suites']),
  cors: (origins, { values }) => admitsMore(origins.split(','), values.cors.split(',')),
  'host-whitelist': (hosts, { values }) => admitsMore(hosts, values['host-whitelist']),
  'console-access': (access, { values }) =>
    (values.console || values['listen-console-urls'].length > 0) &&
    (access === 'read-only' ||
      access === 'login' ||
      (access === 'auto' && values['console-access'] === 'full')),
  proxy: (mode, { values }) => mode === 'readonly' && values.proxy === 'on',

  'discovery-cacert': (_, inEffect) =>
    hasDiscovery(inEffect) && inEffect.values['discovery-cacert'] === '',
  'discovery-insecure-transport': (isInsecure, inEffect) =>
    !isInsecure &&
    inEffect.values['discovery-cacert'] + inEffect.values['discovery-cert'] === '' &&
    inEffect.values['discovery-endpoints'].some((url) => !url.startsWith('https:')),

  'backup-url': (_, inEffect) => inEffect.values.proxy === 'off' && !hasBackup(inEffect),
  'backup-age-recipients': (keys, inEffect) =>
    hasBackup(inEffect) && keys.length > 0 && inEffect.values['backup-age-recipients'].length === 0,
  'backup-retention': (wantedMs, inEffect) => {
    const usedMs = inEffect.values['backup-retention'];
    return hasBackup(inEffect) && usedMs !== 0 && (wantedMs === 0 || wantedMs > usedMs);
  },
};

/** The flags that restrict who may connect to a port, and take effect only if it verifies certificates. */
const RESTRICTIONS = {
  client: [
    'client-cert-auth',
    'trusted-ca-file',
    'client-crl-file',
    'client-cert-allowed-cn',
    'client-cert-allowed-hostname',
  ],
  peer: [
    'peer-client-cert-auth',
    'peer-trusted-ca-file',
    'peer-crl-file',
    'peer-cert-allowed-cn',
    'peer-cert-allowed-hostname',
  ],
} as const;

/** Ignored settings whose harm depends on the data on disk, so that a start has to judge them. */
export interface IgnoredSettings {
  /** The data directories that ignored settings name. */
  readonly dataDirs: readonly (IgnoredSetting & { readonly path: string })[];
  /** A `root-password-file`, unless another one is in effect. */
  readonly rootPasswordFile: IgnoredSetting | undefined;
}

export interface IgnoredSetting {
  /** Names the setting, and says why it has no effect. */
  readonly problem: string;
  readonly remedy: string;
}

/** Throws CONFIG_REFUSED if an ignored setting asks for a protection that `values` do not give. */
export function checkProtections(
  values: FlagValues,
  written: readonly WrittenSetting[],
): IgnoredSettings {
  const inEffect = { values, client: clientState(values), peer: peerState(values) };
  const ignored = written.filter(
    ({ meanings }) => meanings.length > 0 && !meanings.some((one) => isUsed(one, values)),
  );
  const harmful = ignored.filter(({ meanings }) => meanings.every((one) => isLost(one, inEffect)));
  if (harmful.length > 0) throw protectionIgnored(harmful.map(describe));
  const meaning = (name: FlagName): WrittenSetting[] =>
    ignored.filter(({ meanings }) => meanings.every(({ flag }) => flag.name === name));
  const needsPassword = values['root-password-file'] === '' && values.proxy === 'off';
  return {
    dataDirs: [
      ...meaning('data-dir').map((one) => ({ ...describe(one), path: textOf(one) })),
      ...meaning('name')
        .filter(() => values['data-dir'] === '')
        .map((one) => ({ ...describe(one), path: `${textOf(one)}.etcd` })),
    ],
    rootPasswordFile: needsPassword ? meaning('root-password-file').map(describe)[0] : undefined,
  };
}

/**
 * Throws CONFIG_REFUSED if a `root-password-file` is ignored while the member's own data does not
 * have authentication enabled.
 */
export function checkIgnoredPassword(
  { rootPasswordFile }: IgnoredSettings,
  isAuthEnabled: boolean,
): void {
  if (rootPasswordFile !== undefined && !isAuthEnabled) throw protectionIgnored([rootPasswordFile]);
}

function protectionIgnored(settings: readonly IgnoredSetting[]): ConfigError {
  const list = (texts: readonly string[]): string => [...new Set(texts)].join('; ');
  return new ConfigError(
    'CONFIG_REFUSED',
    `a setting that protects access or backups would be ignored: ${list(settings.map(({ problem }) => problem))}`,
  ).withHint(
    `${list(settings.map(({ remedy }) => remedy))}. To run without that protection, remove the setting`,
  );
}

function describe({ label, cause, meanings, remedy }: WrittenSetting): IgnoredSetting {
  const remedies = new Set(meanings.map(({ flag }) => remedy(flag)));
  return { problem: `${label} (${cause})`, remedy: [...remedies].join(', or ') };
}

function textOf({ meanings }: WrittenSetting): string {
  return String(meanings[0]?.value);
}

function isUsed({ flag: { target, kind }, value }: Assignment, values: FlagValues): boolean {
  return target.to === 'flag' && kind.format(values[target.flag]) === kind.format(value);
}

function isLost({ flag: { target }, value }: Assignment, inEffect: InEffect): boolean {
  // The cast is safe: the flag's kind has parsed the value.
  return target.to === 'flag' && PROTECTIONS[target.flag]?.(value as never, inEffect) === true;
}

/**
 * Throws CONFIG_REFUSED for a restriction that is read, but that no URL applies. A plain URL beside
 * a TLS one is a choice, and a common one.
 */
export function checkRestrictions(values: FlagValues): void {
  checkPort('client', clientState(values), values);
  checkPort('peer', peerState(values), values);
}

function checkPort(port: 'client' | 'peer', state: PortState, values: FlagValues): void {
  if (!isOpen(state)) return;
  const ca = port === 'peer' ? 'peer-trusted-ca-file' : 'trusted-ca-file';
  // This CA also verifies the servers that the process dials.
  const isForDialling = state === 'plain' && (port === 'peer' || values.proxy !== 'off');
  const given = RESTRICTIONS[port].filter(
    (name) => isChanged(name, values) && !(name === ca && isForDialling),
  );
  if (given.length === 0) return;
  const [cause, remedy] =
    state === 'plain'
      ? [`no ${port} URL uses TLS`, 'set a certificate and its key, and listen on an https URL']
      : values[ca] !== '' || values[RESTRICTIONS[port][0]]
        ? ['--peer-auto-tls verifies no peer', 'set --peer-cert-file and --peer-key-file instead']
        : [`${port}s are not asked for a certificate`, `set --${ca}`];
  throw protectionIgnored([
    { problem: `${given.map((name) => `--${name}`).join(', ')} (${cause})`, remedy },
  ]);
}

function clientState(values: FlagValues): PortState {
  const urls = [
    ...values['listen-client-urls'],
    ...values['listen-client-http-urls'],
    ...values['listen-metrics-urls'],
    ...values['listen-console-urls'],
  ];
  if (!urls.some(isSecure)) return 'plain';
  return values['client-cert-auth'] || values['trusted-ca-file'] !== '' ? 'verifying' : 'encrypted';
}

function peerState(values: FlagValues): PortState {
  if (values.proxy !== 'off') return 'unused';
  if (!values['listen-peer-urls'].some(isSecure)) return 'plain';
  // Without a certificate, the start fails with etcd's message.
  return peerTls(values, '').accepting?.requiresClientCert === false ? 'encrypted' : 'verifying';
}
