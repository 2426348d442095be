/**
 * Bundles the AWS SDK into one file, which the programs and the library load for S3. An installed
 * SDK would take 22 MB, and get untested releases of its own dependencies.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { joinNotices, packageNotices } from './notices.ts';

const FILE = 'aws-sdk.js';
const ENTRY = '\0aws-sdk';
const MODULES = [
  '@aws-sdk/client-s3',
  '@aws-sdk/lib-storage',
  '@smithy/core/checksum',
  '@smithy/core/config',
];

/** For `output.paths` of a bundle in the same directory. */
export const AWS_SDK_PATHS = Object.fromEntries(MODULES.map((name) => [name, `./${FILE}`]));

export async function bundleAwsSdk(dir: string): Promise<void> {
  const { output } = await build({
    input: ENTRY,
    platform: 'node',
    plugins: {
      name: 'aws-sdk',
      resolveId: { filter: { id: /^\0aws-sdk$/ }, handler: () => ENTRY },
      load: {
        filter: { id: /^\0aws-sdk$/ },
        handler: () =>
          `module.exports = { ${MODULES.map((name) => `...require('${name}')`).join()} };`,
      },
    },
    output: {
      file: join(dir, FILE),
      format: 'cjs',
      codeSplitting: false,
      dynamicImportInCjs: false,
      comments: false,
    },
  });
  writeFileSync(join(dir, 'NOTICES.txt'), joinNotices(packageNotices([output[0]])));
}
