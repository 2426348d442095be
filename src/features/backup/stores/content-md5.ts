/**
 * Adds `Content-MD5` to uploads. Buckets with Object Lock require a checksum, and many
 * S3-compatible servers reject the newer `x-amz-checksum-*` headers.
 */
import { setImmediate as yieldTurn } from 'node:timers/promises';
import type { S3Client } from '@aws-sdk/client-s3';
import { Md5 } from '@smithy/core/checksum';

/** Bytes hashed per event loop iteration, so that hashing a part does not stall raft or clients. */
const SLICE_BYTES = 256 * 1024;

/** Installs middleware that sets `ContentMD5` on every PutObject and UploadPart of `client`. */
export function addContentMd5(client: S3Client): void {
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        if (commandName !== 'PutObjectCommand' && commandName !== 'UploadPartCommand')
          return next(args);
        // `Upload` passes each part as one buffer.
        const { Body } = args.input as { Body: Uint8Array };
        return next({ ...args, input: { ...args.input, ContentMD5: await md5Of(Body) } });
      },
    { step: 'initialize', name: 'contentMd5' },
  );
}

/** In base64. `Md5` falls back to JavaScript in FIPS mode, where OpenSSL has no MD5. */
async function md5Of(bytes: Uint8Array): Promise<string> {
  const hash = new Md5();
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    if (at > 0) await yieldTurn();
    hash.update(bytes.subarray(at, at + SLICE_BYTES));
  }
  return (await hash.digest()).toBase64();
}
