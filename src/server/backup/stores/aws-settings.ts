/** Resolves the settings of the S3 client: from the URL, else the environment, else the AWS config file. */
import { readFile } from 'node:fs/promises';
import { loadSharedConfigFiles } from '@smithy/core/config';
import type { BucketPlace } from '../../config/backup-url.ts';

export interface AwsSettings {
  readonly endpoint: string | undefined;
  readonly region: string;
  readonly forcePathStyle: boolean;
  /** PEM bundles that replace Node's CAs. */
  readonly ca: string[] | undefined;
}

type Section = Readonly<Record<string, string | undefined>>;

/** Rejects if the CA bundle cannot be read. */
export async function loadAwsSettings(location: BucketPlace): Promise<AwsSettings> {
  const { configFile, credentialsFile } = await loadSharedConfigFiles({ ignoreCache: true });
  const name = variable('AWS_PROFILE') ?? 'default';
  const profile: Section = { ...configFile[name], ...credentialsFile[name] };
  const endpoint =
    location.endpoint ??
    variable('AWS_ENDPOINT_URL_S3') ??
    variable('AWS_ENDPOINT_URL') ??
    configuredEndpoint(profile, configFile[`services.${profile['services']}`]);
  const style = location.addressingStyle ?? profile['s3.addressing_style'];
  const region = nonEmpty(location.region) ?? variable('AWS_REGION') ?? variable('AWS_DEFAULT_REGION');
  return {
    endpoint,
    region: region ?? profile['region'] ?? 'us-east-1',
    forcePathStyle: style === 'path' || (style !== 'virtual' && endpoint !== undefined),
    ca: await readCaBundles(variable('AWS_CA_BUNDLE') ?? profile['ca_bundle']),
  };
}

function configuredEndpoint(profile: Section, services: Section = {}): string | undefined {
  const ignores =
    variable('AWS_IGNORE_CONFIGURED_ENDPOINT_URLS') ?? profile['ignore_configured_endpoint_urls'];
  return ignores === 'true' ? undefined : (services['s3.endpoint_url'] ?? profile['endpoint_url']);
}

async function readCaBundles(path: string | undefined): Promise<string[] | undefined> {
  if (path === undefined) return undefined;
  const bundle = await readFile(path, 'utf8');
  // Node drops its extra CAs when `ca` is given, and only warns if their file is unreadable.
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
