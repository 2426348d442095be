/** Loads the system's trusted CAs from the same paths as Go. They apply if no CA file is set. */
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { AuthorityPool } from './authority-pool.ts';
import { type ParsedCertificate, parseCertificate } from './parsed-certificate.ts';
import { pemBlocks } from './pem.ts';

/** The CA bundles of various distributions. Only the first readable file is used. */
const CA_FILES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
/** All files in these directories are loaded too. */
const CA_DIRECTORIES = ['/etc/ssl/certs', '/etc/pki/tls/certs'];

type Environment = Readonly<Record<string, string | undefined>>;

let cached: AuthorityPool | undefined;

/** The system's CAs, loaded on first use and then cached. */
export function systemAuthorities(): AuthorityPool {
  cached ??= readSystemAuthorities(process.env);
  return cached;
}

/**
 * Loads the system's CAs without caching. As in Go, `SSL_CERT_FILE` and the colon-separated
 * `SSL_CERT_DIR` replace the default paths. As in Node, `NODE_EXTRA_CA_CERTS` adds a file.
 */
export function readSystemAuthorities(env: Environment): AuthorityPool {
  const {
    SSL_CERT_FILE: file = '',
    SSL_CERT_DIR: directories = '',
    NODE_EXTRA_CA_CERTS: extra,
  } = env;
  const first = firstContents(file === '' ? CA_FILES : [file]);
  const inDirectories = (directories === '' ? CA_DIRECTORIES : directories.split(':')).flatMap(
    contentsIn,
  );
  const more = extra === undefined ? [] : [contentsOf(extra)];
  const found = [first, ...inDirectories, ...more].flatMap((contents) => contents ?? []);
  const hasKeychain = process.platform === 'darwin' || process.platform === 'win32';
  // macOS and Windows do not store CAs in files; Node's bundled CAs are the closest substitute.
  const builtIn = hasKeychain ? [Buffer.from(rootCertificates.join('\n'))] : [];
  return new AuthorityPool(certificatesIn([...found, ...builtIn]));
}

function firstContents(paths: readonly string[]): Buffer | undefined {
  for (const path of paths) {
    const contents = contentsOf(path);
    if (contents !== undefined) return contents;
  }
  return undefined;
}

function contentsIn(dir: string): (Buffer | undefined)[] {
  try {
    const entries = readdirSync(dir, { withFileTypes: true });
    // Skip symlinks within the directory, since their targets are read anyway.
    const isDuplicate = (name: string): boolean => !readlinkSync(join(dir, name)).includes('/');
    return entries
      .filter((entry) => !(entry.isSymbolicLink() && isDuplicate(entry.name)))
      .map(({ name }) => contentsOf(join(dir, name)));
  } catch {
    return [];
  }
}

function contentsOf(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

/** Parses and deduplicates the files' certificates. Malformed ones are skipped, as in Go. */
function certificatesIn(files: readonly Buffer[]): ParsedCertificate[] {
  const blocks = files.flatMap(pemBlocks).filter(({ label }) => label === 'CERTIFICATE');
  return [...new Set(blocks.map(({ text }) => text))].flatMap((text) => {
    try {
      return [parseCertificate(new X509Certificate(text))];
    } catch {
      return [];
    }
  });
}
