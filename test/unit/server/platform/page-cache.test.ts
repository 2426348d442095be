import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isPermitted } from '../../../../src/server/platform/page-cache.ts';

const status = (mode: number): string => `NoNewPrivs:\t1\nSeccomp:\t${mode}\nSeccomp_filters:\t0\n`;
const limits = (soft: string): string =>
  `Max data size             unlimited            unlimited            bytes\nMax address space         ${soft}            unlimited            bytes\n`;

it('page cache: a system call filter is trusted only if it is declared', () => {
  assert.equal(isPermitted(status(0), limits('unlimited'), {}), true);
  assert.equal(isPermitted(status(2), limits('unlimited'), {}), false);
  assert.equal(isPermitted(status(2), limits('unlimited'), { ETCDTS_MINCORE_ALLOWED: '1' }), true);
  assert.equal(isPermitted(status(2), limits('unlimited'), { ETCDTS_MINCORE_ALLOWED: '0' }), false);
});

it('page cache: a limit on address space, or no /proc -> not used', () => {
  assert.equal(isPermitted(status(0), limits('4294967296'), {}), false);
  assert.equal(isPermitted('', '', { ETCDTS_MINCORE_ALLOWED: '1' }), false);
});
