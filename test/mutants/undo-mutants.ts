/** Safety lines of `etcdutl-ts undo`. */
import type { Mutant } from './mutant.ts';

export const UNDO_MUTANTS: readonly Mutant[] = [
  {
    name: 'undo-reverts-later-write',
    file: 'src/etcdutl/restore/undo.ts',
    text: 'present?.modRevision !== atUpper?.modRevision',
    replacement: 'false',
    breaks: 'an undo overwrites a key that changed after the upper revision',
    preset: 'operator',
  },
  {
    name: 'undo-without-compare',
    file: 'src/etcdutl/restore/write-back.ts',
    text: 'Compare.create({ key, target: CompareTarget.MOD, modRevision: present?.modRevision ?? 0 })',
    replacement:
      'Compare.create({ key: Uint8Array.of(1), target: CompareTarget.MOD, modRevision: 0 })',
    breaks: 'an undo overwrites a key that changed between its read and its transaction',
    preset: 'operator',
  },
  {
    name: 'undo-reverts-later-delete',
    file: 'src/etcdutl/restore/undo.ts',
    text: 'deleted.has(latin1(key))',
    replacement: 'false',
    breaks: 'a repeated undo recreates a key that a client has deleted since',
    preset: 'operator',
  },
];
