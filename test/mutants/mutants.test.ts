import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ROOT } from '../support/project.ts';
import { MutantError, mutated } from './mutant.ts';
import { MUTANTS } from './mutants.ts';

function sourceOf(file: string): string {
  return readFileSync(join(ROOT, file), 'utf8');
}

describe('mutants: the table', () => {
  it('every mutant matches its source text exactly once, and changes it', () => {
    for (const mutant of MUTANTS) {
      for (const [file, text] of mutated(mutant, sourceOf)) {
        assert.notEqual(text, sourceOf(file), mutant.name);
      }
    }
  });

  it('throws MutantError if the text to replace is missing or occurs twice', () => {
    const mutant = { name: 'x', file: 'x.ts', text: 'vote', replacement: '', breaks: '' };
    assert.throws(() => mutated(mutant, () => ''), MutantError);
    assert.throws(() => mutated(mutant, () => 'vote, vote'), MutantError);
    assert.equal(mutated(mutant, () => 'a vote').get('x.ts'), 'a ');
  });

  it('names are unique', () => {
    const names = MUTANTS.map(({ name }) => name);
    assert.deepEqual([...new Set(names)], names);
  });

  it('has at least 15 mutants', () => {
    assert.ok(MUTANTS.length >= 15);
  });
});
