/** Reads `--backup-url`: a path, `file:///path`, or `s3://bucket/prefix?endpoint=…&region=…&addressing_style=…`. */
import { unescape as unescaped } from 'node:querystring';
import { ConfigError } from './errors.ts';

export interface BucketLocation {
  readonly bucket: string;
  /** Empty, or with a trailing slash. */
  readonly prefix: string;
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  /** Whether the bucket is named in the path or in the host name. */
  readonly addressingStyle?: 'path' | 'virtual';
}

export type BackupLocation = { readonly folder: string } | BucketLocation;

/** Throws CONFIG_INVALID. The message omits the URL, which may contain a secret. */
export function backupLocation(given: string): BackupLocation {
  const text = given.trim();
  // A single letter before the colon is a Windows drive, not a URL scheme.
  if (text !== '' && !/^[a-z][\w+.-]+:\//i.test(text)) return { folder: text };
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol === 'file:' && url.host === '') return { folder: unescaped(url.pathname) };
  if (url?.protocol === 's3:' && url.host !== '' && url.port === '') return bucketPlace(url);
  throw invalid(
    'expected a directory, file:///directory, or s3://bucket/prefix?endpoint=https://host:port',
  );
}

function bucketPlace({ username, host, pathname, searchParams }: URL): BucketLocation {
  const { endpoint, region, addressing_style: style, ...others } = Object.fromEntries(searchParams);
  const [unknown] = Object.keys(others);
  if (username !== '' || endpoint?.includes('@') === true) {
    throw invalid(
      'credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, not in the URL',
    );
  }
  if (unknown !== undefined)
    throw invalid(`unknown parameter ${unknown}; expected endpoint, region or addressing_style`);
  if (style !== undefined && style !== 'path' && style !== 'virtual')
    throw invalid('addressing_style must be path or virtual');
  if (endpoint !== undefined && !(/^https?:\/\//i.test(endpoint) && URL.canParse(endpoint))) {
    throw invalid('the endpoint must be a URL with http:// or https://');
  }
  const segments = unescaped(pathname)
    .split('/')
    .filter((name) => name !== '');
  return {
    bucket: host,
    prefix: segments.map((name) => `${name}/`).join(''),
    endpoint,
    region,
    ...(style !== undefined && { addressingStyle: style }),
  };
}

function invalid(reason: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', `--backup-url: ${reason}`);
}
