import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { MutantError, mutated } from './mutant.ts';
import { MUTANTS } from './mutants.ts';
import { PROJECT_FOLDER } from './project.ts';

function sourceOf(file: string): string {
  return readFileSync(join(PROJECT_FOLDER, file), 'utf8');
}

describe('mutants: the table', () => {
  it('each names source text that is there exactly once -> the source changes', () => {
    for (const mutant of MUTANTS) {
      for (const [file, text] of mutated(mutant, sourceOf)) {
        assert.notEqual(text, sourceOf(file), mutant.name);
      }
    }
  });

  it('a text that is not there, or twice -> MutantError', () => {
    const mutant = { name: 'x', file: 'x.ts', text: 'vote', replacement: '', breaks: '' };
    assert.throws(() => mutated(mutant, () => ''), MutantError);
    assert.throws(() => mutated(mutant, () => 'vote, vote'), MutantError);
    assert.equal(mutated(mutant, () => 'a vote').get('x.ts'), 'a ');
  });

  it('names are unique', () => {
    const names = MUTANTS.map(({ name }) => name);
    assert.deepEqual([...new Set(names)], names);
  });

  it('at least 15 of them', () => {
    assert.ok(MUTANTS.length >= 15);
  });
});
