import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, statSync } from 'node:fs';
import { describe, it } from 'node:test';
import {
  parseBytes,
  parseLimit,
  parseNetstat,
  readProcessFacts,
} from '../../../../src/server/platform/process-facts.ts';

const LIMITS = `Limit                     Soft Limit           Hard Limit           Units
Max open files            20000                20001                files
Max address space         unlimited            unlimited            bytes
`;

describe('process facts', () => {
  it('parseLimit returns the soft limit, 2^64 if unlimited, and undefined if missing', () => {
    assert.equal(parseLimit(LIMITS, 'Max open files'), 20000);
    assert.equal(parseLimit(LIMITS, 'Max address space'), 2 ** 64);
    assert.equal(parseLimit(LIMITS, 'Max file locks'), undefined);
  });

  it('parseBytes treats kB as 1024 bytes', () => {
    assert.equal(
      parseBytes('Name:\tnode\nVmPeak:\t  9 kB\nVmSize:\t   12 kB\n', 'VmSize'),
      12 * 1024,
    );
    assert.equal(parseBytes('', 'VmSize'), undefined);
  });

  it('parseNetstat returns the IpExt counters by name', () => {
    const text = 'TcpExt: InOctets A\nTcpExt: 1 2\nIpExt: InNoRoutes InOctets\nIpExt: 3 4\n';
    assert.deepEqual(
      [...parseNetstat(text)],
      [
        ['InNoRoutes', 3],
        ['InOctets', 4],
      ],
    );
    assert.equal(parseNetstat('').size, 0);
  });

  it('a system without /proc -> all undefined', () => {
    const facts = readProcessFacts('/no/such/folder');
    assert.deepEqual(new Set(Object.values(facts)), new Set([undefined]));
  });

  it('reads this process from /proc on Linux', { skip: process.platform !== 'linux' }, () => {
    const facts = readProcessFacts();
    assert.ok((facts.openFiles ?? 0) >= 3);
    assert.ok((facts.openFilesLimit ?? 0) >= (facts.openFiles ?? 0));
    assert.ok((facts.virtualBytes ?? 0) > process.memoryUsage.rss());
  });

  it('counts open files exactly on Linux', { skip: process.platform !== 'linux' }, async (t) => {
    // This process will not do, because other tests' threads open and close its files.
    const idle = spawn('cat');
    t.after(() => idle.kill());
    idle.stdin.write('started');
    await once(idle.stdout, 'data');
    const procDir = `/proc/${idle.pid}`;
    const listed = readdirSync(`${procDir}/fd`).length;
    // Before Linux 6.2, the count comes from a listing, less the descriptor that it needs itself.
    const expected = statSync(`${procDir}/fd`).size === 0 ? listed - 1 : listed;
    assert.equal(readProcessFacts(procDir).openFiles, expected);
  });
});
