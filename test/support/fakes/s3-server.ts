/** A real S3 server, SeaweedFS, on this machine: `weed` on the PATH. */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { skipWithout } from '../prerequisites.ts';
import { freePort, temporaryFolder } from '../processes.ts';
import { comes } from '../self-healing.ts';

export const s3SkipReason = (): string | false =>
  spawnSync('weed', ['version']).error !== undefined &&
  skipWithout('weed', 'needs weed on the PATH');

export class S3Server {
  endpoint = '';
  readonly #folder = temporaryFolder();
  #child: ChildProcess | undefined;

  /** Makes the bucket `backups`, and puts its keys into the environment of this process. */
  async start(address = '127.0.0.1'): Promise<void> {
    const [accessKey, secretKey] = ['test-access', 'test-secret'];
    const users = join(this.#folder, 'users.json');
    const actions = ['Admin', 'Read', 'Write', 'List'];
    writeFileSync(
      users,
      JSON.stringify({
        identities: [{ name: 'test', credentials: [{ accessKey, secretKey }], actions }],
      }),
    );
    Object.assign(process.env, {
      AWS_ACCESS_KEY_ID: accessKey,
      AWS_SECRET_ACCESS_KEY: secretKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    });
    const flags = [
      `-dir=${this.#folder}`,
      `-ip=${address}`,
      `-ip.bind=${address}`,
      '-s3',
      `-s3.config=${users}`,
      '-master.volumeSizeLimitMB=64',
      '-volume.max=100',
      '-master.telemetry=false',
      '-s3.port.iceberg=0',
    ];
    for (const part of ['master', 'volume', 'filer', 's3']) {
      const port = await freePort();
      flags.push(`-${part}.port=${port}`, `-${part}.port.grpc=${await freePort()}`);
      this.endpoint = `http://${address}:${port}`;
    }
    this.#child = spawn('weed', ['server', ...flags], { stdio: 'ignore', cwd: this.#folder });
    const client = new S3Client({
      endpoint: this.endpoint,
      region: 'us-east-1',
      forcePathStyle: true,
    });
    const Bucket = 'backups';
    await comes(/^done/, () =>
      client.send(new CreateBucketCommand({ Bucket })).then(() => 'done', String),
    );
    await comes(/^done/, () =>
      client
        .send(new PutObjectCommand({ Bucket, Key: 'README', Body: 'x' }))
        .then(() => 'done', String),
    );
    client.destroy();
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async dispose(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
