/**
 * `DATA/proxy/cluster`: the members' peer URLs, which the proxy queries after a restart. etcd reads
 * and writes the same file.
 */
import type { FileSystem } from '../../base/ports/file-system.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import { V2ProxyError } from './v2-proxy-error.ts';

export class ClusterFile {
  readonly #files: FileSystem;
  readonly #directory: string;

  /** Creates `directory`, which marks the data directory as a proxy's for the next start. */
  constructor(files: FileSystem, directory: string) {
    this.#files = files;
    this.#directory = directory;
    files.makeDirectory(directory);
  }

  get path(): string {
    return `${this.#directory}/cluster`;
  }

  /** Undefined when there is no file yet. Throws V2_PROXY_FILE when it names no members. */
  read(): readonly string[] | undefined {
    if (this.#files.stat(this.path) === undefined) return undefined;
    const urls = peerUrlsIn(utf8Text(this.#files.readFile(this.path)) ?? '');
    if (urls !== undefined) return urls;
    const advice = 'remove it, so that the proxy discovers the members again';
    throw new V2ProxyError(
      'V2_PROXY_FILE',
      `${this.path} has no valid list of peer URLs: ${advice}`,
    );
  }

  /** Replaces the file atomically. Throws FileError. */
  write(peerUrls: readonly string[]): void {
    const path = `${this.path}.bak`;
    if (this.#files.stat(path) !== undefined) this.#files.remove(path);
    const file = this.#files.open(path, 'create');
    try {
      file.write(utf8Bytes(JSON.stringify({ PeerURLs: peerUrls })), 0);
      file.dataSync();
    } finally {
      file.close();
    }
    this.#files.rename(path, this.path);
    this.#files.syncDirectory(this.#directory);
  }
}

function peerUrlsIn(text: string): readonly string[] | undefined {
  try {
    const { PeerURLs: urls } = JSON.parse(text) as { readonly PeerURLs?: unknown };
    const isList = Array.isArray(urls) && urls.length > 0;
    return isList && urls.every((url) => typeof url === 'string') ? urls : undefined;
  } catch {
    return undefined;
  }
}
