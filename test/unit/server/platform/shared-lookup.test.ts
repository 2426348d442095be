import assert from 'node:assert/strict';
import type { LookupFunction } from 'node:net';
import { describe, it } from 'node:test';
import { shared } from '../../../../src/server/platform/shared-lookup.ts';

type Answered = Parameters<LookupFunction>[2];

describe('shared lookup', () => {
  const asked: { readonly name: string; readonly answered: Answered }[] = [];
  const lookup = shared((name, _options, answered) => void asked.push({ name, answered }));
  const answers: unknown[][] = [];
  const hear: Answered = (...answer) => void answers.push(answer);

  it('the same name while it is looked up -> one question, an answer for each', () => {
    lookup('a', {}, hear);
    lookup('a', {}, hear);
    lookup('b', {}, hear);
    lookup('a', { all: true }, hear);
    assert.deepEqual(
      asked.map(({ name }) => name),
      ['a', 'b', 'a'],
    );
    asked[0]?.answered(null, '10.0.0.1', 4);
    assert.deepEqual(answers, Array(2).fill([null, '10.0.0.1', 4]));
  });

  it('a lookup has succeeded or failed -> the next call starts a new lookup', () => {
    const error = new Error('getaddrinfo EAI_AGAIN b');
    asked[1]?.answered(error, '');
    assert.equal(answers.at(-1)?.[0], error);
    for (const name of ['a', 'b']) lookup(name, {}, hear);
    assert.equal(asked.length, 5);
  });
});
