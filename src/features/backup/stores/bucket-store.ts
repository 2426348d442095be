/** A backup in a bucket of Amazon S3 or an S3-compatible server. */
import { Readable } from 'node:stream';
import { DeleteObjectCommand, GetObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { Upload } from '@aws-sdk/lib-storage';
import type { BucketLocation } from '../../../member/config/backup-url.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupStore, Chunks } from '../store.ts';
import { type AwsSettings, loadAwsSettings } from './aws-settings.ts';
import { addContentMd5 } from './content-md5.ts';
import { listKeys } from './list-keys.ts';
import { ProxyAwareAgent } from './proxy-aware-agent.ts';
import { download } from './resumed-download.ts';

/** Part size of multipart uploads. S3 allows 10,000 parts, which limits a snapshot to 156 GiB. */
const PART_BYTES = 16 * 1024 * 1024;
const CONNECT_MS = 5000;
/** A request or download fails if no data moves for this long. There is no overall deadline. */
const SILENCE_MS = 30_000;

/**
 * Stores each file as the object `<prefix><name>`. S3 makes an object visible only when its upload
 * is complete, which gives `write` its atomicity. SDK errors pass through; `openStore` wraps them.
 */
export class BucketStore implements BackupStore {
  readonly #client: S3Client;
  readonly #location: BucketLocation;
  #isClosed = false;

  /** Sends no request, so a wrong bucket or wrong credentials show only at the first call. */
  static async open(location: BucketLocation): Promise<BucketStore> {
    return new BucketStore(location, await loadAwsSettings(location));
  }

  private constructor(
    location: BucketLocation,
    { endpoint, region, forcePathStyle, ca }: AwsSettings,
  ) {
    // Otherwise the SDK prints a plain-text warning into the structured server log.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true';
    const httpAgent = new ProxyAwareAgent('http', ca, CONNECT_MS);
    const httpsAgent = new ProxyAwareAgent('https', ca, CONNECT_MS);
    this.#location = location;
    this.#client = new S3Client({
      ...(endpoint !== undefined && { endpoint }),
      region,
      forcePathStyle,
      followRegionRedirects: true,
      // Many servers reject the newer checksums; uploads carry Content-MD5 instead.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      // The credential providers that call STS use this handler too.
      requestHandler: {
        connectionTimeout: CONNECT_MS,
        socketTimeout: SILENCE_MS,
        httpAgent,
        httpsAgent,
      },
    });
    addContentMd5(this.#client);
  }

  async list(prefix = ''): Promise<string[]> {
    return this.#listNames(prefix);
  }

  async directories(): Promise<string[]> {
    // A server that ignores the delimiter returns every file, whose names give the same result.
    const nested = (await this.#listNames('', '/')).filter((name) => name.indexOf('/') > 0);
    return [...new Set(nested.map((name) => name.slice(0, name.indexOf('/'))))];
  }

  async write(name: string, content: Chunks): Promise<void> {
    const params = { ...this.#object(name), Body: Readable.from(copyChunks(content)) };
    // `Upload` handles source errors only while it reads. An unhandled one would crash the process.
    params.Body.on('error', () => undefined);
    const closed = new Promise((resolve) => params.Body.once('close', resolve));
    try {
      await new Upload({ client: this.#client, params, partSize: PART_BYTES, queueSize: 2 }).done();
    } finally {
      // Wait until no read of `content` is in flight: the caller closes its source next.
      params.Body.destroy();
      await closed;
    }
  }

  read(name: string): AsyncIterable<Uint8Array> {
    return download(
      name,
      async (conditions) => {
        // Without this check, a download that `close` has cut would resume on a new connection.
        if (this.#isClosed)
          throw new BackupError('BACKUP_STORE', `failed to read ${name}: the store is closed`);
        const command = new GetObjectCommand({ ...this.#object(name), ...conditions });
        return this.#client.send(command).catch((error: Error) => {
          if (error.name !== 'NoSuchKey' && error.name !== 'NotFound') throw error;
          throw new BackupError('BACKUP_MISSING', `${name} does not exist`, error);
        });
      },
      SILENCE_MS,
    );
  }

  async remove(name: string): Promise<void> {
    await this.#client.send(new DeleteObjectCommand(this.#object(name)));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#client.destroy();
  }

  /** Names relative to the location's prefix. With `delimiter`, also directories, as `name/`. */
  async #listNames(start: string, delimiter?: string): Promise<string[]> {
    const { bucket, prefix } = this.#location;
    const request = { Bucket: bucket, Prefix: prefix + start, Delimiter: delimiter };
    const keys = await listKeys(this.#client, request);
    // Some servers ignore the prefix.
    return keys
      .filter((key) => key.startsWith(request.Prefix))
      .map((key) => key.slice(prefix.length));
  }

  #object(name: string) {
    return { Bucket: this.#location.bucket, Key: this.#location.prefix + name };
  }
}

/** `Upload` keeps chunks until a part is full, while the producer may reuse their buffers. */
async function* copyChunks(content: Chunks): AsyncIterable<Buffer> {
  for await (const chunk of content) yield Buffer.from(chunk);
}
