/** Writes the console's page: files with hashed names, each compressed too, and the notices. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { build, type OutputChunk } from 'rolldown';

import { joinNotices, packageNotices } from './notices.ts';
import { wireSchema } from './wire-schema.ts';

const OUT = 'dist/console';
const ICON =
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="3" fill="#1559b7"/><g fill="none" stroke="#fff" stroke-width="1.2"><ellipse cx="8" cy="4.5" rx="4" ry="1.5"/><path d="M4 4.5v7a4 1.5 0 0 0 8 0v-7M4 8a4 1.5 0 0 0 8 0"/></g></svg>';

const KUBERNETES = `k8s.io/api and k8s.io/apimachinery

The numbers and names of the fields of Kubernetes objects come from these modules.
Copyright The Kubernetes Authors. Apache License 2.0: https://www.apache.org/licenses/LICENSE-2.0
`;

export async function bundleConsole(): Promise<void> {
  const { output } = await build({
    input: 'src/features/console/front-end/main.tsx',
    tsconfig: 'src/features/console/front-end/tsconfig.json',
    platform: 'browser',
    preserveEntrySignatures: false,
    transform: { target: 'es2023', define: { WIRE_SCHEMA: JSON.stringify(wireSchema()) } },
    output: {
      entryFileNames: '[name]-[hash].js',
      hashCharacters: 'base36',
      minify: true,
      comments: false,
    },
    write: false,
  });
  const chunks = output.filter((file) => file.type === 'chunk');
  const style = styleSheet(resolve('src/features/console/front-end/style.css'));
  const styleName = `style-${createHash('sha256').update(style).digest('hex').slice(0, 8)}.css`;
  rmSync(OUT, { recursive: true, force: true });
  mkdirSync(OUT);
  for (const { fileName, code } of chunks) write(fileName, code);
  write(styleName, style);
  write('index.html', page(chunks, styleName));
  write('NOTICES.txt', joinNotices([...packageNotices(chunks), KUBERNETES]));
}

/** A style sheet with its `@import` rules inlined. Rolldown does not bundle CSS. */
function styleSheet(path: string): string {
  return readFileSync(path, 'utf8').replace(/^@import "(.+)";/gm, (_rule, target: string) =>
    styleSheet(createRequire(path).resolve(target)),
  );
}

function write(name: string, content: Uint8Array | string): void {
  writeFileSync(join(OUT, name), content);
  writeFileSync(join(OUT, `${name}.gz`), gzipSync(content, { level: 9 }));
  writeFileSync(
    join(OUT, `${name}.br`),
    brotliCompressSync(content, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }),
  );
}

function page(chunks: readonly OutputChunk[], styleName: string): string {
  const main = chunks.find(({ isEntry }) => isEntry) ?? assert.fail('no entry chunk');
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    '<title>etcd-ts</title>',
    `<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(ICON)}">`,
    `<link rel="stylesheet" href="${styleName}">`,
    ...main.imports.map((name) => `<link rel="modulepreload" href="${name}">`),
    `<script type="module" src="${main.fileName}"></script>`,
    '<body></body></html>\n',
  ].join('\n');
}
