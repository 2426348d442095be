import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  childOf,
  hidingAncestor,
  isBelow,
  isHidden,
  nameOf,
  parentOf,
  stepsTo,
} from '../../../src/v2/paths.ts';

describe('paths', () => {
  const PARTS: [string, string, string][] = [
    ['/a', '/', 'a'],
    ['/a/b', '/a', 'b'],
    ['/a/b/c', '/a/b', 'c'],
  ];
  for (const [path, parent, name] of PARTS) {
    it(`${path} has name ${name} and parent ${parent}`, () => {
      assert.deepEqual([parentOf(path), nameOf(path), childOf(parent, name)], [parent, name, path]);
    });
  }

  it('stepsTo lists the ancestors, excluding the root, and then the path itself', () => {
    assert.deepEqual(stepsTo('/a/b/c'), ['/a', '/a/b', '/a/b/c']);
    assert.deepEqual(stepsTo('/'), []);
  });

  const BELOW: [string, string, boolean][] = [
    ['/a/b', '/a', true],
    ['/a/b/c', '/a', true],
    ['/a', '/', true],
    ['/ab', '/a', false],
    ['/a', '/a', false],
    ['/', '/', false],
  ];
  for (const [path, directory, expected] of BELOW) {
    it(`${path} is below ${directory}: ${expected}`, () => {
      assert.equal(isBelow(path, directory), expected);
    });
  }

  it('a name that begins with an underscore is hidden', () => {
    assert.deepEqual(['_a', 'a_', 'a'].map(isHidden), [true, false, false]);
  });

  for (const [path, expected] of [
    ['/a/_b/c', '/a'],
    ['/_a/b/_c', '/_a/b'],
    ['/_a', '/'],
    ['/_a/b', '/'],
    ['/a/b_c', undefined],
  ] as const) {
    it(`${path} is hidden from ${expected ?? 'no directory'}`, () => {
      assert.equal(hidingAncestor(path), expected);
    });
  }
});
