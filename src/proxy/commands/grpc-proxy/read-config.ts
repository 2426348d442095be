/**
 * Builds the configuration of `grpc-proxy start`, and rejects invalid flags with etcd's messages.
 */

import type { CommandFlagValues } from '../../../cli/cobra/flag.ts';
import { ConfigError, hintOnError } from '../../../member/config/errors.ts';
import { quoted } from '../../../member/config/go-values.ts';
import { isSecure, type ListenPoint } from '../../../member/config/listen-points.ts';
import { parseMemberUrl } from '../../../member/config/member-url.ts';
import type { MemoryPlan } from '../../../member/config/memory-plan.ts';
import { type Notice, warning } from '../../../member/config/notice.ts';
import { checkCipherSuites } from '../../../member/config/tls/cipher-suites.ts';
import type { DialTlsConfig } from '../../../member/config/tls/peer-tls-config.ts';
import {
  checkPair,
  type TlsConfig,
  type TlsRules,
  type TlsVersion,
} from '../../../member/config/tls/tls-config.ts';
import { LISTEN_ADDRESS_HINT } from '../../../member/config/value-hints.ts';
import type { ClusterConfig, ProxyConfig } from '../../grpc/proxy-config.ts';
import { clientDiscovery } from '../client-discovery.ts';

const CACHE_BYTES_MAX = 64 * 1024 * 1024;
/** Enough for a full backlog of values of 1 MB. */
const BACKLOG_BYTES_MAX = 128 * 1024 * 1024;

/** Throws ConfigError for invalid or conflicting values. */
export function readProxyConfig(
  flags: CommandFlagValues,
  { budgetBytes, shares }: MemoryPlan,
): ProxyConfig {
  checkResolver(flags);
  const tls = clientTls(flags);
  const resolver = {
    prefix: flags.text('resolver-prefix'),
    ttlS: flags.number('resolver-ttl'),
  };
  return {
    points: pointsOf(flags, tls !== undefined),
    tls,
    cluster: { ...clusterConfig(flags), waitingBytesMax: shares.requestQueue },
    maxConcurrentStreams: flags.number('max-concurrent-streams'),
    grpcKeepaliveMinTimeMs: flags.ms('grpc-keepalive-min-time'),
    grpcKeepaliveIntervalMs: flags.ms('grpc-keepalive-interval'),
    grpcKeepaliveTimeoutMs: flags.ms('grpc-keepalive-timeout'),
    proxy: {
      cacheBytesMax: Math.min(CACHE_BYTES_MAX, budgetBytes / 16),
      backlogBytesMax: Math.min(BACKLOG_BYTES_MAX, budgetBytes / 8),
      namespace: flags.text('namespace'),
      isOrdered: flags.isSet('experimental-serializable-ordering'),
      leasingPrefix: flags.text('experimental-leasing-prefix'),
      address: flags.text('advertise-client-url'),
      resolver: resolver.prefix === '' ? undefined : resolver,
    },
  };
}

/** Warnings for flags that are given but have no effect. */
export function proxyNotices(flags: CommandFlagValues): Notice[] {
  return ['enable-pprof', 'experimental-enable-grpc-logging']
    .filter((name) => flags.isSet(name))
    .map((name) =>
      warning(`--${name} has no effect: it is not implemented in the proxy`, { 'flag-name': name }),
    );
}

function checkResolver(flags: CommandFlagValues): void {
  const prefix = flags.text('resolver-prefix');
  const ttlS = flags.number('resolver-ttl');
  const address = flags.text('advertise-client-url');
  if (prefix !== '' && ttlS < 1) throw invalid(`invalid resolver-ttl ${ttlS}`);
  if (prefix === '' && ttlS > 0) throw invalid(`invalid resolver-prefix ${quoted(prefix)}`);
  if (prefix !== '' && address === '') {
    throw invalid(`invalid advertise-client-url ${quoted(address)}`);
  }
}

function pointsOf(flags: CommandFlagValues, isTls: boolean): ListenPoint[] {
  const url = hintOnError(LISTEN_ADDRESS_HINT, () =>
    parseMemberUrl(`${isTls ? 'https' : 'http'}://${flags.text('listen-addr')}`),
  );
  const points: ListenPoint[] = [{ url, serves: 'all', plain: !isTls, secure: isTls }];
  const metrics = flags.text('metrics-addr');
  if (metrics === '') return points;
  const hint =
    '--metrics-addr takes a URL with a scheme and a port, such as http://127.0.0.1:23791';
  const metricsUrl = hintOnError(hint, () => parseMemberUrl(metrics));
  const secure = isSecure(metricsUrl);
  if (secure && !isTls) {
    throw invalid(`cannot listen on TLS for ${metrics}: KeyFile and CertFile are not presented`);
  }
  return [...points, { url: metricsUrl, serves: 'http', plain: !secure, secure }];
}

function clientTls(flags: CommandFlagValues): TlsConfig | undefined {
  const rules = tlsRules(flags);
  const [certFile, keyFile] = [flags.text('cert-file'), flags.text('key-file')];
  const trustedCaFile = flags.text('trusted-ca-file');
  const hasFiles = [certFile, keyFile, trustedCaFile].some((file) => file !== '');
  const years = flags.number('self-signed-cert-validity');
  if (flags.isSet('auto-tls') && years === 0) {
    throw invalid('selfSignedCertValidity is invalid,it should be greater than 0');
  }
  if (!hasFiles && !flags.isSet('auto-tls')) return undefined;
  if (hasFiles) checkPair(certFile, keyFile);
  const host = flags.text('listen-addr').replace(/:\d*$/, '');
  const folder = `${flags.text('data-dir')}/fixtures/proxy`;
  return {
    ...rules,
    trustedCaFile,
    certificate: hasFiles
      ? { from: 'files', certFile, keyFile }
      : { from: 'self-signed', folder, hosts: [host], years },
    requiresClientCert: trustedCaFile !== '',
    clientCertAuth: false,
    verifiesAddress: false,
    crlFile: flags.text('client-crl-file'),
  };
}

const VERSIONS: ReadonlyMap<string, TlsVersion> = new Map([
  ['TLS1.2', 'TLSv1.2'],
  ['TLS1.3', 'TLSv1.3'],
]);

function tlsRules(flags: CommandFlagValues): TlsRules {
  const [min, max] = ['tls-min-version', 'tls-max-version'].map((name) => {
    const version = flags.text(name);
    if (version === '' || VERSIONS.has(version)) return version;
    const reason = `unexpected TLS version ${quoted(version)} (must be one of: TLS1.2, TLS1.3)`;
    throw invalid(`${name} is invalid: ${reason}`);
  }) as [string, string];
  if (max !== '' && min > max) {
    throw invalid(`min version (${min}) is greater than max version (${max})`);
  }
  const cipherSuites = flags.texts('listen-cipher-suites');
  if (min === 'TLS1.3' && cipherSuites.length > 0) {
    throw invalid('cipher suites cannot be configured when only TLS1.3 is enabled');
  }
  checkCipherSuites(cipherSuites);
  return {
    ...NO_RESTRICTIONS,
    cipherSuites,
    minVersion: VERSIONS.get(min) ?? 'TLSv1.2',
    maxVersion: VERSIONS.get(max) ?? 'TLSv1.3',
  };
}

const NO_RESTRICTIONS = {
  trustedCaFile: '',
  allowedCommonNames: [],
  allowedHostnames: [],
} as const;

function clusterConfig(flags: CommandFlagValues): Omit<ClusterConfig, 'waitingBytesMax'> {
  const timeMs = flags.ms('dial-keepalive-time');
  return {
    endpoints: flags.texts('endpoints'),
    discovery: clientDiscovery(flags, flags.text('cacert')),
    syncIntervalMs: flags.ms('endpoints-auto-sync-interval'),
    tls: clusterTls(flags),
    keepAlive:
      timeMs === 0
        ? undefined
        : {
            timeMs,
            timeoutMs: flags.ms('dial-keepalive-timeout'),
            withoutCalls: flags.isSet('permit-without-stream'),
          },
    maxRequestBytes: flags.number('max-send-bytes'),
    responseBytesMax: flags.number('max-recv-bytes'),
  };
}

function clusterTls(flags: CommandFlagValues): DialTlsConfig | undefined {
  const [certFile, keyFile] = [flags.text('cert'), flags.text('key')];
  const trustedCaFile = flags.text('cacert');
  const verifiesServer = !flags.isSet('insecure-skip-tls-verify');
  if (verifiesServer && [certFile, keyFile, trustedCaFile].every((file) => file === '')) {
    return undefined;
  }
  checkPair(certFile, keyFile);
  return {
    ...NO_RESTRICTIONS,
    trustedCaFile,
    cipherSuites: [],
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    shown: certFile === '' ? undefined : { certFile, keyFile },
    verifiesServer,
    serverName: '',
  };
}

function invalid(message: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', message);
}
