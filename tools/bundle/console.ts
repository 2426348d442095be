/** Writes the console's page: files with hashed names, each compressed too, and the notices. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { build, type Metafile } from 'esbuild';
import { wireSchema } from './wire-schema.ts';

const OUT = 'dist/console';
const ICON =
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="3" fill="#1559b7"/><path d="M4 5h8M6 8h6M6 11h6" stroke="#fff" stroke-width="1.5"/></svg>';

const KUBERNETES = `k8s.io/api and k8s.io/apimachinery

The numbers and names of the fields of Kubernetes objects come from these modules.
Copyright The Kubernetes Authors. Apache License 2.0: https://www.apache.org/licenses/LICENSE-2.0
`;

export async function bundleConsole(): Promise<void> {
  const { outputFiles, metafile } = await build({
    entryPoints: ['src/console/main.tsx', 'src/console/style.css'],
    entryNames: '[name]-[hash]',
    outdir: OUT,
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    target: 'es2023',
    charset: 'utf8',
    define: { WIRE_SCHEMA: JSON.stringify(wireSchema()) },
    metafile: true,
    write: false,
  });
  rmSync(OUT, { recursive: true, force: true });
  mkdirSync(OUT);
  for (const { path, contents } of outputFiles) write(basename(path), contents);
  write('index.html', page(metafile));
  write('NOTICES.txt', notices(metafile));
}

function write(name: string, content: Uint8Array | string): void {
  writeFileSync(join(OUT, name), content);
  writeFileSync(join(OUT, `${name}.gz`), gzipSync(content, { level: 9 }));
  writeFileSync(
    join(OUT, `${name}.br`),
    brotliCompressSync(content, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }),
  );
}

function page({ outputs }: Metafile): string {
  const made = (name: string): string =>
    Object.keys(outputs).find((path) => basename(path).startsWith(name)) ?? '';
  const needed =
    outputs[made('main-')]?.imports.filter(({ kind }) => kind === 'import-statement') ?? [];
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    '<title>etcd-ts</title>',
    `<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(ICON)}">`,
    `<link rel="stylesheet" href="${basename(made('style-'))}">`,
    ...needed.map(({ path }) => `<link rel="modulepreload" href="${basename(path)}">`),
    `<script type="module" src="${basename(made('main-'))}"></script>`,
    '<body></body></html>\n',
  ].join('\n');
}

function notices({ inputs }: Metafile): string {
  const folders = new Set(
    Object.keys(inputs).flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []),
  );
  const licences = [...folders].sort().map((folder) => {
    const file = readdirSync(folder).find((name) => /^licen[sc]e/i.test(name)) ?? 'LICENSE';
    return `${folder.split('node_modules/').at(-1)}\n\n${readFileSync(join(folder, file), 'utf8')}`;
  });
  return [...licences, KUBERNETES].join(`\n${'-'.repeat(80)}\n`);
}
