import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, describe, it } from 'node:test';
import {
  chooseResidentReads,
  type Host,
} from '../../../../../src/server/platform/files/page-cache.ts';
import { hasUnknownFilter } from '../../../../../src/server/platform/process-facts.ts';
import { temporaryFolder } from '../../../../support/processes.ts';

it('a system call filter is trusted only if it is declared', () => {
  const status = (mode: number) => `NoNewPrivs:\t1\nSeccomp:\t${mode}\nSeccomp_filters:\t0\n`;
  assert.equal(hasUnknownFilter(status(0), {}), false);
  assert.equal(hasUnknownFilter(status(2), {}), true);
  assert.equal(hasUnknownFilter(status(2), { ETCDTS_MINCORE_ALLOWED: '1' }), false);
  assert.equal(hasUnknownFilter(status(2), { ETCDTS_MINCORE_ALLOWED: '0' }), true);
  assert.equal(hasUnknownFilter('', {}), true);
});

describe('chooseResidentReads', () => {
  const folder = temporaryFolder();
  after(() => rmSync(folder, { recursive: true }));
  /** What `preadv2` returns: twice for a hole that is not cached, then after an ordinary read of it. */
  const KERNELS = { noIo: [-1, -1, 1], readAhead: [-1, 1, 1], unsupported: [-1, -1, -1] };
  const host = (linuxRelease: string, results: number[] = []): Host => {
    const left = [...results];
    return { linuxRelease, hasUnknownFilter: false, loadRead: () => () => left.shift() ?? 1 };
  };
  const noCall = (linuxRelease: string): Host => ({
    ...host(linuxRelease),
    loadRead: () => 'no addon',
  });
  const outcome = (...args: Parameters<typeof chooseResidentReads>) => {
    const { pageCache, reason } = chooseResidentReads(...args);
    return `${pageCache === undefined ? 'thread' : 'resident'}: ${reason}`;
  };

  it('a kernel whose RWF_NOWAIT can start read-ahead -> the thread, without a probe', () => {
    for (const release of ['4.18.0-553.el8', '5.8.18', '6.12.0', '6.18-rc1', '7.3.0', 'x'])
      assert.match(
        outcome('auto', folder, noCall(release)),
        /^thread: .*could wait for a hung disk/,
      );
  });

  it('off, another system, a filter, or no addon -> the thread, and why', () => {
    const linux = noCall('6.1.0');
    assert.match(outcome('off', folder, linux), /^thread: .*is off/);
    assert.match(outcome('on', folder, { ...linux, linuxRelease: undefined }), /^thread: .*Linux/);
    assert.match(outcome('on', folder, { ...linux, hasUnknownFilter: true }), /^thread: .*filter/);
    assert.match(outcome('on', folder, linux), /^thread: .*Koffi: no addon$/);
  });

  // The probe needs O_TMPFILE.
  if (process.platform !== 'linux') return;

  it('Linux 5.9 to 6.11 -> the probe decides', () => {
    for (const release of ['5.9.0', '5.14.0-570.el9', '6.1.0-18-amd64', '6.11.11']) {
      assert.match(outcome('auto', folder, host(release, KERNELS.noIo)), /^resident/);
      assert.match(
        outcome('auto', folder, host(release, KERNELS.readAhead)),
        /^thread: .*read-ahead/,
      );
      assert.match(
        outcome('auto', folder, host(release, KERNELS.unsupported)),
        /^thread: .*support/,
      );
    }
    assert.match(
      outcome('auto', `${folder}/none`, host('6.1.0')),
      /^thread: failed to probe.*ENOENT/,
    );
  });

  it('on -> any kernel, if the file system supports the flag', () => {
    assert.match(outcome('on', folder, host('6.12.0', KERNELS.readAhead)), /^resident/);
    assert.match(outcome('on', folder, host('6.12.0', KERNELS.unsupported)), /^thread/);
  });

  it('while it is paused, every read is a miss', () => {
    const { pageCache } = chooseResidentReads('on', folder, host('6.12.0'));
    assert.ok(pageCache !== undefined);
    assert.equal(pageCache.read(0, new Uint8Array(1), 0), true);
    pageCache.isPaused = () => true;
    assert.equal(pageCache.read(0, new Uint8Array(1), 0), false);
  });
});
