/**
 * `npm run release`: writes `etcd-ts-<version>-linux-<arch>.tar.gz` and `SHA256SUMS`. It needs a
 * built `dist/console`. Only `--arm64`, which builds under emulation, downloads anything.
 */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../../src/base/error-text.ts';
import { joinNotices } from '../bundle/notices.ts';
import { collectAssets } from './assets.ts';
import { copyDocuments } from './documents.ts';
import { checkNode, writeExecutable } from './executable.ts';
import { findNodeLicence } from './node-licence.ts';
import { emulatedArm64, evaluate, NATIVE } from './target.ts';
import { tryRelease } from './trial.ts';

/** Hard links to `etcd`, so that each name also works when it is moved or copied alone. */
const LINKS = ['etcd-ts', 'etcdutl', 'etcdutl-ts'];

async function release(scratch: string): Promise<void> {
  const { values } = parseArgs({
    options: {
      output: { type: 'string' },
      'node-license': { type: 'string' },
      arm64: { type: 'boolean' },
    },
  });
  const target = values.arm64 === true ? emulatedArm64(scratch) : NATIVE;
  if (target === NATIVE) checkNode();
  // The architecture as etcd's releases name it.
  const arch = evaluate(target, 'process.arch').replace('x64', 'amd64');
  const nodeVersion = evaluate(target, 'process.version');
  const licence = readFileSync(
    values['node-license'] ?? findNodeLicence(target.node, nodeVersion),
    'utf8',
  );

  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  const name = `etcd-ts-${version}-linux-${arch}`;
  const directory = join(scratch, name);
  mkdirSync(directory);
  const { files, notices } = await collectAssets(target);
  await writeExecutable(join(directory, 'etcd'), files, scratch, target);
  for (const link of LINKS) linkSync(join(directory, 'etcd'), join(directory, link));
  await tryRelease(directory, scratch, target);
  copyDocuments('.', directory);
  writeFileSync(
    join(directory, 'THIRD-PARTY-LICENSES.txt'),
    joinNotices([`Node.js ${nodeVersion}\n\n${licence}`, ...notices]),
  );

  const output = resolve(values.output ?? 'release');
  mkdirSync(output, { recursive: true });
  const archive = join(output, `${name}.tar.gz`);
  const options = ['--sort=name', '--owner=root:0', '--group=root:0', '--mode=u+rw,go=rX'];
  execFileSync('tar', [...options, '-czf', archive, '-C', scratch, name]);
  writeChecksums(output);
  console.log(`${archive} (Node.js ${nodeVersion})`);
}

/** Of all archives in the directory, so that those of several architectures share one file. */
function writeChecksums(output: string): void {
  const lines = readdirSync(output)
    .filter((name) => /^etcd-ts-.*\.tar\.gz$/.test(name))
    .sort()
    .map((name) => {
      const digest = createHash('sha256').update(readFileSync(join(output, name)));
      return `${digest.digest('hex')}  ${name}\n`;
    });
  writeFileSync(join(output, 'SHA256SUMS'), lines.join(''));
}

const scratch = mkdtempSync(join(tmpdir(), 'etcd-ts-release-'));
try {
  await release(scratch);
} catch (error) {
  console.error(`failed to make a release: ${messageOf(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(scratch, { recursive: true });
}
