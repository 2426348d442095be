import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { EMPTY_BYTES, fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { parseFlags } from '../../../../src/cli/cobra/flag-values.ts';
import { undoCommand } from '../../../../src/etcdutl/commands/undo.ts';
import { undoCommandLine } from '../../../../src/etcdutl/commands/undo-command-line.ts';
import { lastChanges } from '../../../../src/etcdutl/restore/last-changes.ts';
import { withRateLimitRetry } from '../../../../src/etcdutl/restore/rate-limit-retry.ts';
import { type RevisionRange, Undo } from '../../../../src/etcdutl/restore/undo.ts';
import { RpcError } from '../../../../src/grpc/index.ts';
import { KVService, LeaseService, PutRequest, RequestOp } from '../../../../src/pb/index.ts';
import type { Session } from '../../../../src/server/client/session.ts';
import { historyByRanges, keysAt } from '../../../sim/history-by-ranges.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { SimMember } from '../../../sim/sim-member.ts';

const { Txn, Put, DeleteRange } = KVService.methods;

async function startCluster() {
  const sim = new SimMember(1);
  await sim.start();
  const call: Session['call'] = async ({ path, request, response }, fields) => {
    const sent = sim.unary(path, request, request.create(fields));
    await sim.until(() => sent.isOver);
    if (sent.failure !== undefined) throw new RpcError(sent.failure.code, sent.failure.message);
    return response.decode(sent.response ?? assert.fail());
  };
  const history = historyByRanges({ call }, EMPTY_BYTES);
  const plain = new Undo({ call }, history, EMPTY_BYTES);
  return {
    call,
    revision: () => plain.currentRevision(),
    put: (key: string, value: string, lease = 0n) =>
      call(Put, { key: fromLatin1(key), value: fromLatin1(value), lease }),
    remove: (key: string) => call(DeleteRange, { key: fromLatin1(key) }),
    state: async (revision = 0) => {
      const keys = [...(await keysAt({ call }, EMPTY_BYTES, revision))];
      return new Map(keys.map(([key, { value, lease }]) => [key, `${latin1(value)}@${lease}`]));
    },
    /** `before` runs ahead of each call of the undo, and may throw in place of the server. */
    undo: async (range: RevisionRange, before?: (path: string, bytes: Uint8Array) => unknown) => {
      const hooked: Session['call'] = async (method, fields) => {
        await before?.(method.path, method.request.encode(method.request.create(fields)));
        return call(method, fields);
      };
      const fates: string[] = [];
      await new Undo(
        withRateLimitRetry({ call: hooked }, () => Promise.resolve()),
        history,
        EMPTY_BYTES,
      ).run(range, {
        applies: true,
        deletesNew: true,
        outlivesLeases: true,
        report: (key, fate) => fates.push(`${latin1(key)} ${fate}`),
      });
      return fates.join();
    },
    undoneByLast: async (deletesNew = false) => {
      const changes = await lastChanges(history, await plain.currentRevision());
      return plain.rangeUndoneBy(changes, deletesNew);
    },
  };
}

describe('undo', () => {
  it('UNDO-I1, UNDO-I2: reverts keys without overwriting concurrent writes, even if interrupted (60 seeds)', async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const [cluster, random] = [await startCluster(), new SeededRandom(seed)];
      await cluster.call(LeaseService.methods.LeaseGrant, { ID: 7n, TTL: 9000 });
      const later = new Map<string, string | undefined>();
      const write = async () => {
        const [key, value, lease] = [
          `k${random.below(10)}`,
          `v${random.below(3)}`,
          random.below(4) === 0 ? 7n : 0n,
        ];
        if (random.below(3) > 0) {
          await cluster.put(key, value, lease);
          later.set(key, `${value}@${lease}`);
        } else if ((await cluster.remove(key)).deleted > 0) later.set(key, undefined);
      };
      const writeMany = async (count: number) => {
        for (let at = 0; at < count; at++) await write();
        return cluster.revision();
      };
      const range = { lower: await writeMany(12), upper: await writeMany(12) };
      later.clear();
      for (let round = 0; round < 3; round++) {
        await writeMany(random.below(4));
        await cluster
          .undo(range, async (path) => {
            if (random.below(3) === 0) await write();
            if (path === Txn.path && random.below(5) === 0)
              throw new RpcError('Unavailable', 'cut');
          })
          .catch((error: Error) => assert.equal(error.message, 'cut'));
      }
      await cluster.undo(range);
      const expected = [...new Map([...(await cluster.state(range.lower)), ...later])];
      assert.deepEqual(
        await cluster.state(),
        new Map(expected.filter(([, value]) => value !== undefined)),
        `seed ${seed}`,
      );
      const revision = await cluster.revision();
      await cluster.undo(range);
      assert.equal(await cluster.revision(), revision, `seed ${seed}`);
    }
  });

  it('UNDO-I1: a key that is deleted again after the undo stays deleted', async () => {
    const cluster = await startCluster();
    await cluster.put('a', 'good');
    await cluster.remove('a');
    assert.equal(await cluster.undo({ lower: 2, upper: 3 }), 'a recreate');
    await cluster.remove('a');
    assert.equal(await cluster.undo({ lower: 2, upper: 3 }), 'a conflict');
  });

  it('UNDO-I2: a repeated bad write is not seen as an undo, unless it is ambiguous', async () => {
    const cluster = await startCluster();
    await cluster.put('a', 'good');
    for (const upper of [3, 5]) {
      await cluster.put('a', 'bad');
      assert.equal(await cluster.undoneByLast(), undefined);
      await cluster.undo({ lower: upper - 1, upper });
      assert.deepEqual(await cluster.undoneByLast(), { lower: upper - 1, upper });
    }
    for (let round = 0; round < 6; round++)
      for (const value of ['bad', 'good']) await cluster.put('a', value);
    assert.deepEqual(await cluster.undoneByLast(), { lower: 16, upper: 17 });
    await cluster.put('a', 'bad');
    assert.deepEqual(await cluster.undoneByLast(), { lower: 17, upper: 18 });
  });

  it('UNDO-I2: detects an earlier undo, even a partial one, but not a bad write', async () => {
    const cluster = await startCluster();
    await cluster.call(LeaseService.methods.LeaseGrant, { ID: 7n, TTL: 9000 });
    const putBoth = (value: string) =>
      cluster.call(Txn, {
        success: ['a', 'b'].map((key) =>
          RequestOp.create({
            requestPut: PutRequest.create({ key: fromLatin1(key), value: fromLatin1(value) }),
          }),
        ),
      });
    await putBoth('good');
    await putBoth('bad');
    assert.equal(await cluster.undoneByLast(), undefined);
    await cluster.put('a', 'good');
    assert.deepEqual(await cluster.undoneByLast(), { lower: 2, upper: 3 });
    assert.equal(await cluster.undo({ lower: 2, upper: 3 }), 'b revert');
    assert.deepEqual(await cluster.undoneByLast(), { lower: 2, upper: 3 });
    await cluster.put('c', 'new');
    await cluster.remove('c');
    assert.equal(await cluster.undoneByLast(), undefined);
    assert.deepEqual(await cluster.undoneByLast(true), { lower: 5, upper: 6 });
    await cluster.put('d', 'leased', 7n);
    await cluster.call(LeaseService.methods.LeaseRevoke, { ID: 7n });
    assert.equal(await cluster.undo({ lower: 8, upper: 9 }), 'd recreate');
    assert.deepEqual(await cluster.undoneByLast(), { lower: 8, upper: 9 });
    assert.equal(await cluster.undo({ lower: 8, upper: 9 }), '');
  });

  it('UNDO-I3: keys after an oversized value are written, under a rate limit too', async () => {
    const cluster = await startCluster();
    for (const key of 'abc') await cluster.put(key, key === 'b' ? 'x'.repeat(2000) : 'good');
    for (const key of 'abc') await cluster.remove(key);
    let calls = 0;
    const fates = await cluster.undo({ lower: 4, upper: 7 }, (_, bytes) => {
      if (++calls % 3 > 0)
        throw new RpcError('ResourceExhausted', 'etcdserver: too many requests: r; retry in 5ms');
      if (bytes.length > 2000)
        throw new RpcError('InvalidArgument', 'etcdserver: request is too large');
    });
    assert.equal(fates, 'a recreate,b failed,c recreate');
  });

  it('prints a line that a shell parses into the same arguments, without the password', () => {
    for (const prefix of ["/it's $(a) *", '-x', '']) {
      const given = ['--user=root:secret', '--delete-new', '--dial-timeout=5s', '--', prefix];
      const { values: flags, args } = parseFlags(given, undoCommand.flags);
      const environment = { ETCDCTL_ENDPOINTS: 'a:1,b:2' };
      const text = undoCommandLine({ args, flags, environment }, { lower: 3, upper: 4 });
      assert.doesNotMatch(text, /secret/);
      const script = (text.split('\n')[0] ?? '').replace('etcdutl-ts undo', "printf '%s\\n'");
      const words = execFileSync('sh', ['-c', script], { encoding: 'utf8' })
        .split('\n')
        .slice(0, -1);
      const { values, args: parsed } = parseFlags(words, undoCommand.flags);
      assert.deepEqual(parsed, [prefix]);
      const names = [
        'from-revision',
        'to-revision',
        'user',
        'endpoints',
        'dial-timeout',
        'delete-new',
        'apply',
      ];
      assert.equal(
        names.map((name) => values.text(name)).join(' '),
        '4 3 root a:1,b:2 5s true true',
      );
    }
  });
});
