/** Node throws where a sandbox denies a system call. No optional fact about the host may pass that on. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { describe, it, type TestContext } from 'node:test';
import { findDefaultHost } from '../../../../src/server/platform/dns/default-host.ts';
import { searchedNames } from '../../../../src/server/platform/dns/dns-resolver.ts';
import { cpuSeconds } from '../../../../src/server/platform/process-facts.ts';
import { threadPauses } from '../../../../src/server/platform/shared-intervals.ts';

const ROUTES = 'Iface\neth0\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0\n';

function deny(): never {
  throw new TypeError('EPERM: operation not permitted');
}

/** Synchronous, so that no other test of this process meets the mocks. */
function withMocks<Result>(t: TestContext, install: () => unknown, ask: () => Result): Result {
  install();
  syncBuiltinESMExports();
  try {
    return ask();
  } finally {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  }
}

describe('a sandboxed host', () => {
  it('without netlink -> no default host', (t) => {
    const hostWith = (interfaces: () => unknown): string | undefined =>
      withMocks(
        t,
        () => {
          t.mock.method(fs, 'readFileSync', () => ROUTES);
          t.mock.method(os, 'networkInterfaces', interfaces);
        },
        findDefaultHost,
      );
    const eth0 = [{ family: 'IPv4', address: '192.0.2.7' }];
    assert.equal(
      hostWith(() => ({ eth0 })),
      '192.0.2.7',
    );
    assert.equal(hostWith(deny), undefined);
  });

  it('without a host name -> names are searched in no domain', (t) => {
    const names = withMocks(
      t,
      () => t.mock.method(os, 'hostname', deny),
      () => searchedNames('member', ''),
    );
    assert.deepEqual(names, ['member.']);
  });

  it('without getrusage -> no CPU time, and pauses are still tracked', (t) => {
    withMocks(
      t,
      () => t.mock.method(process, 'cpuUsage', deny),
      () => {
        assert.equal(cpuSeconds(), undefined);
        assert.doesNotThrow(() => threadPauses.tick(Infinity));
      },
    );
  });
});
