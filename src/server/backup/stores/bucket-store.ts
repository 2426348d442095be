/** A backup in a bucket of S3, or of a server that speaks its protocol. */
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  paginateListObjectsV2,
  S3Client,
} from '@aws-sdk/client-s3';
import { Upload } from '@aws-sdk/lib-storage';
import type { BucketPlace } from '../../config/backup-url.ts';
import { BackupError } from '../archive/backup-error.ts';
import type { BackupStore, Chunks } from '../archive/store.ts';
import { type AwsSettings, loadAwsSettings } from './aws-settings.ts';
import { addContentMd5 } from './content-md5.ts';
import { ProxyAwareAgent } from './proxy-aware-agent.ts';
import { download } from './resumed-download.ts';

/** With S3's 10 000 parts a snapshot may have 156 GiB. */
const PART_BYTES = 16 * 1024 * 1024;
const CONNECT_MS = 5000;
const SILENCE_MS = 30_000;

export class BucketStore implements BackupStore {
  readonly #client: S3Client;
  readonly #location: BucketPlace;
  #isClosed = false;

  static async open(location: BucketPlace): Promise<BucketStore> {
    return new BucketStore(location, await loadAwsSettings(location));
  }

  private constructor(location: BucketPlace, { endpoint, region, forcePathStyle, ca }: AwsSettings) {
    // The client would write a text of its own between the lines of the log.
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
    // `Upload` reports an error of the source only while it reads; an unhandled one would exit the process.
    params.Body.on('error', () => undefined);
    const closed = new Promise((resolve) => params.Body.once('close', resolve));
    try {
      await new Upload({ client: this.#client, params, partSize: PART_BYTES, queueSize: 2 }).done();
    } finally {
      // The caller closes the source next, of which nothing may be awaited then.
      params.Body.destroy();
      await closed;
    }
  }

  read(name: string): AsyncIterable<Uint8Array> {
    return download(
      name,
      async (conditions) => {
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

  close(): void {
    this.#isClosed = true;
    this.#client.destroy();
  }

  async #listNames(start: string, delimiter?: string): Promise<string[]> {
    const { bucket, prefix } = this.#location;
    const request = { Bucket: bucket, Prefix: prefix + start, Delimiter: delimiter };
    const keys: string[] = [];
    for await (const page of paginateListObjectsV2({ client: this.#client }, { ...request })) {
      for (const { Key = '' } of page.Contents ?? []) keys.push(Key);
      for (const { Prefix = '' } of page.CommonPrefixes ?? []) keys.push(Prefix);
    }
    // Some servers ignore the prefix.
    return keys
      .filter((key) => key.startsWith(request.Prefix))
      .map((key) => key.slice(prefix.length));
  }

  #object(name: string) {
    return { Bucket: this.#location.bucket, Key: this.#location.prefix + name };
  }
}

async function* copyChunks(content: Chunks): AsyncIterable<Buffer> {
  for await (const chunk of content) yield Buffer.from(chunk);
}
