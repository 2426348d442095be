/**
 * Style as a test: rules about the tree that no linter knows. Each rule is a pure function over
 * a list of files, and is itself tested here against planted violations.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';

interface SourceFile {
  /** Path from the root of the project, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

const ROOT = findRoot(dirname(fileURLToPath(import.meta.url)));

function findRoot(folder: string): string {
  return readdirSync(folder).includes('package.json') ? folder : findRoot(dirname(folder));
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

/** The packages of the server from the bottom up: each imports from itself and from lower ones only. */
const SERVER_PACKAGES: readonly string[] = [
  'cluster',
  'apply',
  'snapshot',
  'meters',
  'config',
  'storage',
  'member',
  'authn',
  'api',
  'backup',
  'self-healing',
  'v2',
  'platform',
  'backup-stores',
  'backend',
  'net',
  'client',
  'offline',
  'restore',
  'member-replace',
  'http',
  'peer',
  'metrics',
  'request-log',
  'reload',
  'threads',
  'console',
  'discovery',
  'proxy',
  'cli',
  'start',
  'dry-run',
].map((name) => `src/server/${name}`);

/** These packages reach the machine through injected interfaces, so that simulations can run them. */
const SIMULATED_PACKAGES = SERVER_PACKAGES.slice(0, SERVER_PACKAGES.indexOf('src/server/platform'));

/** Layers from the bottom up; a module imports only from itself and from lower layers. */
const RANKS: readonly (readonly string[])[] = [
  ['src/base'],
  ['src/pb'],
  ['src/raft', 'src/wal', 'src/mvcc', 'src/lease', 'src/auth', 'src/bbolt', 'src/http2', 'src/v2'],
  ['src/grpc', 'src/console'],
  ...SERVER_PACKAGES.map((name) => [name]),
  ['src/server'],
  ['src/library', 'bin'],
];

/** Folders of the deterministic core: no clock, randomness, files, network or process. */
const CORE = [
  'base',
  'pb',
  'raft',
  'wal',
  'mvcc',
  'lease',
  'auth',
  'bbolt',
  'http2',
  'grpc',
  'v2',
  'server/apply',
].map((folder) => `src/${folder}/`);

function importsOf(file: SourceFile): string[] {
  const pattern =
    /(?:^|\n)\s*(?:import|export)\b[^'"`;]*?from\s*'([^']+)'|(?:^|\n)import\s+'([^']+)'|\bimport\('([^']+)'\)/g;
  return [...file.text.matchAll(pattern)].map((match) => match.slice(1).find(Boolean) ?? '');
}

function resolved(file: SourceFile, target: string): string {
  return target.startsWith('.') ? posix.join(posix.dirname(file.path), target) : target;
}

function moduleOf(path: string): { name: string; rank: number } | undefined {
  for (const [rank, modules] of RANKS.entries()) {
    const name = modules.find((module) => path.startsWith(`${module}/`));
    if (name !== undefined) return { name, rank };
  }
  return undefined;
}

/** Imports that go up or sideways in the layers. */
function upwardImports(files: readonly SourceFile[]): string[] {
  const found: string[] = [];
  for (const file of files) {
    const own = moduleOf(file.path);
    if (own === undefined) {
      found.push(`${file.path}: in no known layer`);
      continue;
    }
    for (const target of importsOf(file)) {
      const other = moduleOf(resolved(file, target));
      if (other === undefined || other.name === own.name || other.rank < own.rank) continue;
      found.push(`${file.path} imports ${target}`);
    }
  }
  return found;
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
  return files
    .filter((file) => CORE.some((folder) => file.path.startsWith(folder)))
    .flatMap((file) =>
      importsOf(file)
        .filter((target) => !target.startsWith('.'))
        .map((target) => `${file.path} imports ${target}`),
    );
}

/** What these modules reach of the machine: sockets, files, timers, threads, other processes. */
const MACHINE =
  /^node:(fs|net|tls|https?|http2|dns|dgram|timers|worker_threads|child_process|process|os)\b|^(pino|level|ws)$/;

/** Imports of the machine by packages that are to get it through ports. */
function machineImports(files: readonly SourceFile[]): string[] {
  return files
    .filter((file) => SIMULATED_PACKAGES.some((name) => file.path.startsWith(`${name}/`)))
    .flatMap((file) =>
      importsOf(file)
        .filter((target) => MACHINE.test(target))
        .map((target) => `${file.path} imports ${target}`),
    );
}

/** Features that a member runs without. Each list is one feature, whose parts may import each other. */
const OPTIONAL_FEATURES: readonly (readonly string[])[] = [
  ['src/server/backup/', 'src/server/backup-stores/', 'src/server/restore/'],
  ['src/server/console/', 'src/console/'],
  ['src/server/self-healing/', 'src/server/member-replace/'],
  ['src/server/proxy/'],
  ['src/server/v2/', 'src/v2/', 'src/server/http/v2/'],
];
const FEATURE_USERS = ['src/server/start/', 'src/server/cli/', 'src/server/metrics/'];
const FEATURE_EXCEPTIONS = [
  // The console's page for backups.
  'src/server/console/backup-status.ts',
  // v2's keys are reserved, and its paths are routed, even while it is off.
  'src/server/api/reserved-keys.ts',
  'src/server/http/http-server.ts',
  // etcd's v2 store holds the membership, and keys that wait for their import.
  'src/server/member/member.ts',
  'src/server/storage/membership-replay.ts',
  'src/server/storage/open-storage.ts',
  'src/server/storage/pending-v2-import.ts',
  'src/server/storage/take-over.ts',
  'src/server/storage/v2-store.ts',
];

/** The files outside {@link FEATURE_USERS} that import an optional feature other than their own. */
function featureImporters(files: readonly SourceFile[]): string[] {
  const featureOf = (path: string) =>
    OPTIONAL_FEATURES.find((parts) => parts.some((part) => path.startsWith(part)));
  return files
    .filter(({ path }) => !FEATURE_USERS.some((user) => path.startsWith(user)))
    .filter((file) =>
      importsOf(file).some((target) => {
        const feature = featureOf(resolved(file, target));
        return feature !== undefined && feature !== featureOf(file.path);
      }),
    )
    .map(({ path }) => path);
}

/** The directories of `member/` from the bottom up. The files at its top are shared by all. */
const MEMBER_PARTS =
  'node writes peers leases state catch-up health corruption divergence etcd-comparison leadership tasks'.split(
    ' ',
  );

/** Imports of a directory of `member/` that is not lower, and so could close a circle. */
function upwardMemberImports(files: readonly SourceFile[]): string[] {
  const partOf = (path: string) => /^src\/server\/member\/([^/]+)\//.exec(path)?.[1];
  return files.flatMap((file) => {
    const own = partOf(file.path);
    if (own === undefined) return [];
    const allowed = MEMBER_PARTS.slice(0, MEMBER_PARTS.indexOf(own) + 1);
    return importsOf(file)
      .filter((target) => !allowed.includes(partOf(resolved(file, target)) ?? own))
      .map((target) => `${file.path} imports ${target}`);
  });
}

/** The one file of the server that belongs to no package: it runs the phases of a start. */
const WIRING = ['src/server/server.ts'];

function looseFiles(files: readonly SourceFile[]): string[] {
  return files
    .map((file) => file.path)
    .filter((path) => path.startsWith('src/server/') && !WIRING.includes(path))
    .filter((path) => !SERVER_PACKAGES.some((name) => path.startsWith(`${name}/`)));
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

const ENTRY_POINTS = ['src/console/main.tsx', 'src/library/index.ts', 'src/library/entry.ts'];

/** Files that no other file of the product imports, entry points aside. */
function deadFiles(files: readonly SourceFile[]): string[] {
  const used = new Set(files.flatMap((file) => importsOf(file).map((t) => resolved(file, t))));
  const workers = files.flatMap((file) =>
    [...file.text.matchAll(/new URL\('([^']+)\.(?:ts|js)', import\.meta\.url\)/g)].map((match) =>
      resolved(file, `${match[1] ?? ''}.ts`),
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

  it("server packages up to the v2 layer do not import Node's I/O modules", () => {
    assert.deepEqual(machineImports(SOURCES), []);
  });

  it('only start, cli and metrics import the optional features', () => {
    assert.deepEqual(featureImporters(SOURCES), [...FEATURE_EXCEPTIONS].sort());
  });

  it("the member's directories do not import each other in circles", () => {
    assert.deepEqual(upwardMemberImports(SOURCES), []);
  });

  it('files do not import each other in circles', () => {
    assert.deepEqual(importCircles([...SOURCES, ...BENCH]), ALLOWED_CIRCLES);
  });

  it('every file of the server is in a listed package', () => {
    assert.deepEqual(looseFiles(SOURCES), []);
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

  it('upwardImports reports imports from higher and sibling layers only', () => {
    const up = file('src/raft/a.ts', "import { x } from '../server/b.ts';\n");
    const sideways = file('src/raft/a.ts', "import type {\n  y,\n} from '../mvcc/b.ts';\n");
    const down = file('src/raft/a.ts', "import { z } from '../base/b.ts';\n");
    const inside = file('src/raft/a.ts', "export { w } from './b.ts';\n");
    assert.equal(upwardImports([up, sideways, down, inside]).length, 2);
  });

  it('upwardImports reports imports from a higher server package, including type imports', () => {
    const up = file('src/server/storage/a.ts', "import type { x } from '../member/b.ts';\n");
    const wiring = file('src/server/member/a.ts', "import { y } from '../server.ts';\n");
    const down = file('src/server/member/a/b.ts', "import { z } from '../../storage/b.ts';\n");
    const top = file('src/server/server.ts', "import { z } from './cli/b.ts';\n");
    assert.deepEqual(upwardImports([up, wiring, down, top]), [
      'src/server/storage/a.ts imports ../member/b.ts',
      'src/server/member/a.ts imports ../server.ts',
    ]);
  });

  it('machineImports reports node:net in the api package, but allows it in the net package', () => {
    const text = "import { connect } from 'node:net';\nimport { createHash } from 'node:crypto';\n";
    const found = machineImports([
      file('src/server/api/a.ts', text),
      file('src/server/net/a.ts', text),
    ]);
    assert.deepEqual(found, ['src/server/api/a.ts imports node:net']);
  });

  it('featureImporters reports a package and another feature, but not the feature itself or start', () => {
    const paths = ['peer', 'proxy', 'restore', 'start'].map((name) => `src/server/${name}/a.ts`);
    const files = paths.map((path) => file(path, "import type { x } from '../backup/b.ts';\n"));
    assert.deepEqual(featureImporters(files), paths.slice(0, 2));
  });

  it('upwardMemberImports reports imports from lower and unlisted directories', () => {
    const files = ['node', 'unlisted', 'tasks'].map((name) =>
      file(`src/server/member/${name}/a.ts`, "import type { x } from '../health/b.ts';\n"),
    );
    assert.equal(upwardMemberImports(files).length, 2);
  });

  it('looseFiles reports files outside the listed packages, except server.ts', () => {
    const loose = ['src/server/new.ts', 'src/server/unlisted/a.ts'];
    const files = ['src/server/server.ts', 'src/server/api/a.ts', ...loose];
    assert.deepEqual(looseFiles(files.map((path) => file(path, ''))), loose);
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
    const a = file('src/a.ts', "new Worker(new URL('./w.js', import.meta.url));\n");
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
