/**
 * A build of the simulator with one safeguard disabled: a copy of the compiled project in a
 * temporary directory, in which only the mutated source files are recompiled. For a live test, the
 * server is bundled from the mutated source instead.
 */

import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ROOT } from '../support/project.ts';
import { type Mutant, mutated } from './mutant.ts';

/** What the simulator and the tests of mutants are made of. */
const COMPILED = [
  'src',
  'test/sim',
  'test/support',
  'test/mutants',
  'test/crash',
  'test/unit/etcdutl/restore',
  'test/unit/proxy',
  'test/unit/raft',
  'test/unit/wal',
  'test/unit/server/disk-backend',
  'test/unit/member/runtime',
];

/** What a live test, and the bundler of its server, need as well. */
const LIVE = ['src', 'bin', 'proto', 'tsconfig.json', 'dist/test/live'];

export class MutantBuild {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'etcd-ts-mutant-'));

  /** Needs a build of the project. Throws MutantError, and what the compiler says. */
  constructor(mutant: Mutant) {
    try {
      this.#copyCompiled();
      if (mutant.test?.file.startsWith('live/') === true) this.#bundle(mutant);
      else this.#compile(mutant);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  remove(): void {
    rmSync(this.folder, { recursive: true });
  }

  #copyCompiled(): void {
    for (const part of COMPILED) {
      const path = join('dist', part);
      cpSync(join(ROOT, path), join(this.folder, path), { recursive: true });
    }
    cpSync(join(ROOT, 'package.json'), join(this.folder, 'package.json'));
    symlinkSync(join(ROOT, 'node_modules'), join(this.folder, 'node_modules'));
  }

  /** Returns the paths of the files that it has written. */
  #writeMutated(mutant: Mutant): string[] {
    const files = mutated(mutant, (file) => readFileSync(join(ROOT, file), 'utf8'));
    for (const [file, text] of files) {
      const path = join(this.folder, file);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    return [...files.keys()];
  }

  #bundle(mutant: Mutant): void {
    for (const path of LIVE) cpSync(join(ROOT, path), join(this.folder, path), { recursive: true });
    this.#writeMutated(mutant);
    const bundler = join(ROOT, 'dist', 'tools', 'bundle', 'main.js');
    execFileSync(process.execPath, [bundler], { cwd: this.folder, stdio: 'inherit' });
  }

  /** Types are not looked at: what a line that is gone has used may be used by nobody now. */
  #compile(mutant: Mutant): void {
    const config = {
      extends: join(ROOT, 'tsconfig.json'),
      compilerOptions: { rootDir: '.', outDir: 'dist', noCheck: true, noResolve: true, types: [] },
      include: [],
      files: this.#writeMutated(mutant),
    };
    writeFileSync(join(this.folder, 'tsconfig.json'), JSON.stringify(config));
    const compiler = join(ROOT, 'node_modules', '.bin', 'tsc');
    execFileSync(compiler, ['-p', this.folder], { stdio: 'inherit' });
  }
}
