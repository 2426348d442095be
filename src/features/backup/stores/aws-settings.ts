/**
 * Resolves the S3 client's settings. Precedence: the parameters of `--backup-url`, the environment,
 * the AWS config files. Credentials are left to the SDK's default chain. See docs/object-stores.md.
 */
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { loadSharedConfigFiles } from '@smithy/core/config';
import type { BucketLocation } from '../../../member/config/backup-url.ts';

export interface AwsSettings {
  /** Undefined for Amazon S3. */
  readonly endpoint: string | undefined;
  readonly region: string;
  /** Puts the bucket in the path instead of the host name. The default with a custom endpoint. */
  readonly forcePathStyle: boolean;
  /** PEM bundles that replace Node's CAs. */
  readonly ca: string[] | undefined;
}

type Section = Readonly<Record<string, string | undefined>>;

/** Reads the config files again on each call. Rejects if the CA bundle cannot be read. */
export async function loadAwsSettings(location: BucketLocation): Promise<AwsSettings> {
  ensureHome();
  const { configFile, credentialsFile } = await loadSharedConfigFiles({ ignoreCache: true });
  const name = variable('AWS_PROFILE') ?? 'default';
  const profile: Section = { ...configFile[name], ...credentialsFile[name] };
  const endpoint =
    location.endpoint ??
    variable('AWS_ENDPOINT_URL_S3') ??
    variable('AWS_ENDPOINT_URL') ??
    configuredEndpoint(profile, configFile[`services.${profile['services']}`]);
  const style = location.addressingStyle ?? profile['s3.addressing_style'];
  const region =
    nonEmpty(location.region) ?? variable('AWS_REGION') ?? variable('AWS_DEFAULT_REGION');
  return {
    endpoint,
    region: region ?? profile['region'] ?? 'us-east-1',
    forcePathStyle: style === 'path' || (style !== 'virtual' && endpoint !== undefined),
    ca: await readCaBundles(variable('AWS_CA_BUNDLE') ?? profile['ca_bundle']),
  };
}

/** The SDK looks for `~/.aws`, and throws for a user with neither HOME nor a passwd entry. */
function ensureHome(): void {
  try {
    homedir();
  } catch {
    process.env['HOME'] = '/';
  }
}

/** The endpoint from the config file: that of the profile's `services` section, else its own. */
function configuredEndpoint(profile: Section, services: Section = {}): string | undefined {
  const ignores =
    variable('AWS_IGNORE_CONFIGURED_ENDPOINT_URLS') ?? profile['ignore_configured_endpoint_urls'];
  return ignores === 'true' ? undefined : (services['s3.endpoint_url'] ?? profile['endpoint_url']);
}

async function readCaBundles(path: string | undefined): Promise<string[] | undefined> {
  if (path === undefined) return undefined;
  const bundle = await readFile(path, 'utf8');
  // Node ignores NODE_EXTRA_CA_CERTS when `ca` is given, so add it here. Like Node, tolerate an
  // unreadable file.
  const extra = await readFile(variable('NODE_EXTRA_CA_CERTS') ?? '', 'utf8').catch(() => '');
  return extra === '' ? [bundle] : [bundle, extra];
}

/** An empty variable counts as unset. */
function variable(name: string): string | undefined {
  return nonEmpty(process.env[name]);
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}
