/**
 * Style as a test: rules about the tree that no linter knows. Each rule is a pure function over
 * a list of files, and is itself tested here against planted violations.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { describe, it } from 'node:test';
import { ROOT } from './support/project.ts';

interface SourceFile {
  /** Path from the root of the project, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

function filesUnder(folder: string, ends: string): SourceFile[] {
  return readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(ends))
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => ({
      path: relative(ROOT, path).split(sep).join('/'),
      text: readFileSync(path, 'utf8'),
    }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

const SOURCES = [
  ...filesUnder('src', '.ts'),
  ...filesUnder('src', '.tsx'),
  ...filesUnder('bin', 'ts'),
];
const TESTS = filesUnder('test', '.ts');
const BENCH = filesUnder('bench', '.ts');
const READMES = filesUnder('src', 'README.md');

/** For each folder whose children have an order, the page that lists them from the top down. */
const LAYERS: Layers = new Map(
  ['', 'daemon', 'etcdutl', 'proxy', 'features', 'server', 'member', 'member/runtime'].map(
    (name) => {
      const page = name === '' ? 'docs/ARCHITECTURE.md' : `src/${name}/README.md`;
      return [posix.join('src', name), layersIn(readFileSync(join(ROOT, page), 'utf8'))];
    },
  ),
);
type Layers = ReadonlyMap<string, readonly (readonly string[])[]>;

/** The names that begin each line of a page's `layers` block. `*.ts` exempts the folder's own files. */
function layersIn(page: string): string[][] {
  const lines = /```layers\n(.*?)```/s.exec(page)?.[1]?.split('\n') ?? [];
  return lines.map((line) => line.split('  ')[0]?.match(/\S+(\/|\.ts)/g) ?? []);
}

/** Folders of the deterministic core: no clock, randomness, files, network or process. */
const CORE = /^src\/(base|pb|raft|wal|mvcc|lease|auth|bbolt|http2|grpc|v2|member\/apply)\//;

/** What the simulator runs. It reaches the machine through injected interfaces. */
const SIMULATED = /^src\/(member\/|features\/(?!console\/)[^/]+\/(?!(wiring|stores|http)\/))/;

function importsOf(file: SourceFile): string[] {
  const pattern =
    /(?:^|\n)\s*(?:import|export)\b[^'"`;]*?from\s*'([^']+)'|(?:^|\n)import\s+'([^']+)'|\bimport\('([^']+)'\)/g;
  return [...file.text.matchAll(pattern)].map((match) => match.slice(1).find(Boolean) ?? '');
}

function resolved(file: SourceFile, target: string): string {
  return target.startsWith('.') ? posix.join(posix.dirname(file.path), target) : target;
}

/** Each import by a file that matches `from`, for which `isWrong` holds, given its resolved path. */
function wrongImports(
  files: readonly SourceFile[],
  from: RegExp,
  isWrong: (target: string, path: string) => boolean,
): string[] {
  return files
    .filter(({ path }) => from.test(path))
    .flatMap((file) =>
      importsOf(file)
        .filter((target) => isWrong(resolved(file, target), file.path))
        .map((target) => `${file.path} imports ${target}`),
    );
}

/** For each folder of {@link LAYERS} that contains `path`: the child that it is in, and its line. */
function placesOf(path: string): { folder: string; child: string; line: number }[] {
  return [...LAYERS].flatMap(([folder, lines]) => {
    if (!path.startsWith(`${folder}/`)) return [];
    const child = /^[^/]+\/?/.exec(path.slice(folder.length + 1))?.[0] ?? '';
    if (!child.endsWith('/') && lines.flat().includes('*.ts')) return [];
    return [{ folder, child, line: lines.findIndex((names) => names.includes(child)) }];
  });
}

function unlistedFiles(files: readonly SourceFile[]): string[] {
  return files.map(({ path }) => path).filter((path) => placesOf(path).some((at) => at.line < 0));
}

/** Imports that go up or sideways in the layers. `bin` is beside the library. */
function upwardImports(files: readonly SourceFile[]): string[] {
  return wrongImports(files, /^(src|bin)\//, (target, path) => {
    if (path.startsWith('bin/')) return target.startsWith('src/library/');
    if (target.startsWith('bin/')) return true;
    return placesOf(path).some((own) =>
      placesOf(target).some(
        ({ folder, child, line }) =>
          folder === own.folder && child !== own.child && line <= own.line,
      ),
    );
  });
}

/** A stream is a node of an intrusive list, and points to the list that it is in. */
const ALLOWED_CIRCLES = ['src/http2/stream.ts -> src/http2/stream-list.ts -> src/http2/stream.ts'];

/** Each circle of imports among `files`, as a path. Type imports count. */
function importCircles(files: readonly SourceFile[]): string[] {
  const unvisited = new Map(files.map((file) => [file.path, file]));
  const visit = (path: string, trail: readonly string[]): string[] => {
    if (trail.includes(path)) return [[...trail.slice(trail.indexOf(path)), path].join(' -> ')];
    const file = unvisited.get(path);
    if (file === undefined) return [];
    unvisited.delete(path);
    return importsOf(file).flatMap((target) => visit(resolved(file, target), [...trail, path]));
  };
  return files.flatMap(({ path }) => visit(path, []));
}

/** Node modules and npm packages imported by the deterministic core. */
function impureImports(files: readonly SourceFile[]): string[] {
  // `crc32c.ts` imports a pure function of Node.
  const others = files.filter(({ path }) => path !== 'src/base/crc32c.ts');
  return wrongImports(others, CORE, (target) => !target.startsWith('src/'));
}

/** What these modules reach of the machine: sockets, files, timers, threads, other processes. */
const MACHINE =
  /^node:(fs|net|tls|https?|http2|dns|dgram|timers|worker_threads|child_process|process|os)\b|^(pino|level|ws)$/;

/** Imports of the machine, or of code that may use it, by simulated code and by the browser's. */
function machineImports(files: readonly SourceFile[]): string[] {
  const isAbove = (target: string) => /^src\/(server|features)\//.test(target);
  return [
    ...wrongImports(
      files,
      SIMULATED,
      (target) => MACHINE.test(target) || (isAbove(target) && !SIMULATED.test(target)),
    ),
    ...wrongImports(files, /\/front-end\//, (target) =>
      /^src\/(server|member|grpc|features(?!.*\/front-end\/))\//.test(target),
    ),
  ];
}

/** etcd's v2 store holds the membership, and keys that wait for their import. Its keys are reserved. */
const V2_STORE_USERS = [
  'api/reserved-keys',
  'data-dir/membership-replay',
  'data-dir/open-storage',
  'data-dir/pending-v2-import',
  'data-dir/take-over',
  'data-dir/v2-backup-guard',
  'runtime/member',
  'runtime/state/v2-protection',
].map((name) => `src/member/${name}.ts`);

/** Narrower than the layers: who may import what a member runs without, and what serves it. */
const IMPORTERS: readonly (readonly [target: RegExp, allowed: RegExp])[] = [
  [/^src\/features\/backup\//, /^src\/(features|daemon\/start|etcdutl\/(commands|restore))\//],
  [/^src\/features\/(?!backup\/)/, /^src\/(features|daemon\/start)\//],
  [/^src\/proxy\//, /^src\/(proxy|daemon\/command)\//],
  [
    /^src\/server\/(http|peer|metrics-page|request-log|reload|threads|discovery)\//,
    /^(?!src\/(etcdutl\/(offline|restore|member-replace)|features\/backup\/stores)\/)/,
  ],
];

function featureImports(files: readonly SourceFile[]): string[] {
  return wrongImports(files, /^/, (target, path) =>
    IMPORTERS.some(([restricted, allowed]) => restricted.test(target) && !allowed.test(path)),
  );
}

function v2StoreImports(files: readonly SourceFile[]): string[] {
  return wrongImports(files, /^(?!src\/(features\/)?v2\/)/, (to) => to.startsWith('src/v2/'));
}

interface BannedForm {
  readonly pattern: RegExp;
  readonly instead: string;
}

/** Banned in the product only: tests and benchmarks may use these. */
const BANNED_CODE: readonly BannedForm[] = [
  { pattern: /\bnew Error\(/, instead: 'a subclass of CodedError, or assert' },
  { pattern: /\b(TODO|FIXME|XXX)\b/, instead: 'an issue' },
  { pattern: /@ts-(ignore|expect-error|nocheck)/, instead: 'a type that fits' },
  {
    pattern: /(inner|outer|Adjacent)HTML|document\.write|srcdoc/i,
    instead: 'nodes: markup can run',
  },
  { pattern: /\bas any\b/, instead: 'unknown and a check' },
];

/** Banned in the product, its READMEs, tests and benchmarks. */
const BANNED_WORDING: readonly BannedForm[] = [
  {
    pattern: /^\s*(\/\*\*|\*|\/\/).*\b(first API|anew|mends?|time-outs?|whoever|lies? in)\b/i,
    instead: 'the standard term: v2 API, again, repair, timeout, the caller, is stored in',
  },
  { pattern: /compat-facts|design decision/, instead: 'the fact itself: that text is not here' },
];

function bannedWords(files: readonly SourceFile[]): string[] {
  return files.flatMap((file) => {
    const isProductCode = /^(src|bin)\/.*\.tsx?$/.test(file.path);
    const rules = isProductCode ? [...BANNED_CODE, ...BANNED_WORDING] : BANNED_WORDING;
    return file.text
      .split('\n')
      .flatMap((line, at) =>
        rules
          .filter((rule) => rule.pattern.test(line))
          .map((rule) => `${file.path}:${at + 1}: use ${rule.instead}`),
      );
  });
}

const VAGUE_NAMES = /(^|\/)(utils?|helpers?|common|types|misc)\.ts$/;

const ENTRY_POINTS = [
  'src/features/console/front-end/main.tsx',
  'src/library/index.ts',
  'src/library/entry.ts',
  // Ambient declarations, which cannot be imported.
  'src/base/node-zlib.d.ts',
];

/** Files that no other file of the product imports, entry points aside. */
function deadFiles(files: readonly SourceFile[]): string[] {
  const used = new Set(files.flatMap((file) => importsOf(file).map((t) => resolved(file, t))));
  const workers = files.flatMap((file) =>
    [...file.text.matchAll(/scriptUrl\('([^']+)', import\.meta\.url\)/g)].map((match) =>
      resolved(file, `./${match[1] ?? ''}.ts`),
    ),
  );
  for (const worker of workers) used.add(worker);
  return files
    .map((file) => file.path)
    .filter((path) => !path.startsWith('bin/') && !ENTRY_POINTS.includes(path) && !used.has(path));
}

/** Invariant ids such as `WAL-I3` that stand on one side only. */
function unmatchedInvariants(
  readmes: readonly SourceFile[],
  tests: readonly SourceFile[],
): string[] {
  const ids = (files: readonly SourceFile[]): Set<string> =>
    new Set(files.flatMap((file) => file.text.match(/\b[A-Z]+\d?-I\d+\b/g) ?? []));
  const stated = ids(readmes);
  const held = ids(tests);
  return [
    ...[...stated].filter((id) => !held.has(id)).map((id) => `${id}: no test names it`),
    ...[...held].filter((id) => !stated.has(id)).map((id) => `${id}: no README states it`),
  ];
}

describe('tidy: the tree', () => {
  it('imports point down the layers', () => {
    assert.deepEqual(upwardImports(SOURCES), []);
  });

  it('the deterministic core imports no Node module and no package', () => {
    assert.deepEqual(impureImports(SOURCES), []);
  });

  it('simulated code and the front end do not import the machine', () => {
    assert.deepEqual(machineImports(SOURCES), []);
  });

  it('only the start and the restore import a feature', () => {
    assert.deepEqual(featureImports(SOURCES), []);
    const users = new Set(v2StoreImports(SOURCES).map((found) => found.split(' ')[0]));
    assert.deepEqual([...users], V2_STORE_USERS);
  });

  it('files do not import each other in circles', () => {
    assert.deepEqual(importCircles([...SOURCES, ...BENCH]), ALLOWED_CIRCLES);
  });

  it('every file is in a listed layer', () => {
    assert.deepEqual(unlistedFiles(SOURCES), []);
  });

  it('no banned words', () => {
    const tests = TESTS.filter((file) => file.path !== 'test/tidy.test.ts');
    assert.deepEqual(bannedWords([...SOURCES, ...READMES, ...tests, ...BENCH]), []);
  });

  it('no vague file names', () => {
    assert.deepEqual(
      SOURCES.filter((file) => VAGUE_NAMES.test(file.path)).map((f) => f.path),
      [],
    );
  });

  it('no dead files', () => {
    assert.deepEqual(deadFiles(SOURCES), []);
  });

  it('every invariant ID in a README appears in a test, and vice versa', () => {
    const tests = TESTS.filter((file) => file.path !== 'test/tidy.test.ts');
    assert.deepEqual(unmatchedInvariants(READMES, tests), []);
  });

  it('module READMEs stay short', () => {
    const long = READMES.filter((file) => file.text.split('\n').length > 150);
    assert.deepEqual(
      long.map((file) => file.path),
      [],
    );
  });

  it('every runtime dependency is argued for in docs/decisions', () => {
    const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
      dependencies: Record<string, string>;
    };
    const decisions = filesUnder('docs/decisions', '.md')
      .map((file) => file.text)
      .join('\n');
    const silent = Object.keys(manifest.dependencies).filter((name) => !decisions.includes(name));
    assert.deepEqual(silent, []);
  });
});

describe('tidy: the rules themselves', () => {
  const file = (path: string, text: string): SourceFile => ({ path, text });

  for (const [rule, path, target, isFound] of [
    [upwardImports, 'src/raft/a.ts', 'src/server/net/b.ts', true],
    [upwardImports, 'src/raft/a.ts', 'src/mvcc/b.ts', true],
    [upwardImports, 'src/raft/a.ts', 'src/base/b.ts', false],
    [upwardImports, 'src/raft/a.ts', 'src/raft/b.ts', false],
    [upwardImports, 'src/raft/a.ts', 'bin/b.ts', true],
    [upwardImports, 'bin/a.ts', 'src/library/b.ts', true],
    [upwardImports, 'src/member/data-dir/a.ts', 'src/member/runtime/b.ts', true],
    [upwardImports, 'src/member/runtime/node/a.ts', 'src/member/runtime/health/b.ts', true],
    [upwardImports, 'src/member/runtime/tasks/a.ts', 'src/member/runtime/health/b.ts', false],
    [upwardImports, 'src/daemon/start/a.ts', 'src/daemon/server.ts', true],
    [upwardImports, 'src/features/console/api/a.ts', 'src/features/backup/b.ts', true],
    [machineImports, 'src/member/api/a.ts', 'node:net', true],
    [machineImports, 'src/member/api/a.ts', 'node:crypto', false],
    [machineImports, 'src/server/net/a.ts', 'node:net', false],
    [machineImports, 'src/features/backup/a.ts', 'node:fs', true],
    [machineImports, 'src/features/backup/a.ts', 'src/server/platform/b.ts', true],
    [machineImports, 'src/features/backup/a.ts', 'src/features/backup/stores/b.ts', true],
    [machineImports, 'src/features/backup/stores/a.ts', 'node:fs', false],
    [machineImports, 'src/features/console/front-end/a.ts', 'src/features/console/api/b.ts', true],
    [machineImports, 'src/features/console/front-end/a.ts', 'src/member/api/b.ts', true],
    [featureImports, 'src/proxy/grpc/a.ts', 'src/features/backup/b.ts', true],
    [v2StoreImports, 'src/server/peer/a.ts', 'src/v2/b.ts', true],
    [featureImports, 'src/etcdutl/restore/a.ts', 'src/features/v2/b.ts', true],
    [featureImports, 'src/library/a.ts', 'src/proxy/grpc/b.ts', true],
    [featureImports, 'src/etcdutl/offline/a.ts', 'src/server/peer/b.ts', true],
    [machineImports, 'src/features/backup/new/a.ts', 'node:fs', true],
    [featureImports, 'src/daemon/start/a.ts', 'src/features/backup/b.ts', false],
  ] as const) {
    it(`${rule.name}: ${path} imports ${target} -> ${isFound ? 'found' : 'allowed'}`, () => {
      const from = target.includes(':') ? target : `./${posix.relative(dirname(path), target)}`;
      for (const text of [`import type {\n  x,\n} from '${from}';`, `export { x } from '${from}';`])
        assert.equal(rule([file(path, text)]).length, Number(isFound));
    });
  }

  it('unlistedFiles reports files and folders that no list names', () => {
    const loose = ['src/server/new.ts', 'src/new/a.ts', 'src/member/runtime/new/a.ts'];
    const files = ['src/daemon/server.ts', 'src/member/runtime/a.ts', ...loose];
    assert.deepEqual(unlistedFiles(files.map((path) => file(path, ''))), loose);
  });

  it('impureImports: node modules and packages are found in the core only', () => {
    const core = file('src/wal/a.ts', "import fs from 'node:fs';\nimport { p } from 'pino';\n");
    const edge = file('src/server/platform/a.ts', "import fs from 'node:fs';\n");
    assert.equal(impureImports([core, edge]).length, 2);
  });

  it('bannedWords: each banned form is found', () => {
    const bad = [
      'throw new Error("x")',
      '// TODO later',
      '// Whoever calls this waits.',
      '// @ts-ignore',
      'x as any',
      '// As etcd does (compat-facts 3).',
    ];
    assert.equal(bannedWords([file('src/a.ts', bad.join('\n'))]).length, bad.length);
  });

  it('bannedWords: in tests and benchmarks, banned wording is found and banned code is not', () => {
    const text = ['throw new Error("x")', '// Anew.', 'x as any', ' * A time-out.'].join('\n');
    const found = bannedWords([file('test/a.test.ts', text), file('bench/a.ts', text)]);
    assert.deepEqual(
      found.map((message) => message.split(': ')[0]),
      ['test/a.test.ts:2', 'test/a.test.ts:4', 'bench/a.ts:2', 'bench/a.ts:4'],
    );
  });

  it('importCircles: a circle through a type import is found, and a diamond is not', () => {
    const files = [file('a', "import './b';\nimport './c';"), file('b', "import './c';")];
    assert.deepEqual(importCircles([...files, file('c', '')]), []);
    assert.deepEqual(importCircles([...files, file('c', "import type { B } from './b';")]), [
      'b -> c -> b',
    ]);
  });

  it('deadFiles: a file that nobody imports is found, a worker entry is not', () => {
    const user = file('bin/x.ts', "import { a } from '../src/a.ts';\n");
    const a = file('src/a.ts', "new Worker(scriptUrl('w', import.meta.url));\n");
    const dead = deadFiles([user, a, file('src/w.ts', ''), file('src/b.ts', '')]);
    assert.deepEqual(dead, ['src/b.ts']);
  });

  it('unmatchedInvariants reports an ID that is only in a README or only in a test', () => {
    const readme = file('src/wal/README.md', 'WAL-I1 and WAL-I2');
    const tests = file('test/unit/wal/a.test.ts', "it('WAL-I1', …); it('WAL-I9', …)");
    assert.deepEqual(unmatchedInvariants([readme], [tests]), [
      'WAL-I2: no test names it',
      'WAL-I9: no README states it',
    ]);
  });
});
