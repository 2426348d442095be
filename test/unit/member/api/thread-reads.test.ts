import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import type { ServiceTable } from '../../../../src/grpc/index.ts';
import {
  RANGE_PATH,
  unaryHandler,
} from '../../../../src/member/api/relayed/main-thread-methods.ts';
import {
  CACHED_CALLERS_MAX,
  PermissionCache,
} from '../../../../src/member/api/relayed/permission-cache.ts';
import type { ServiceOptions } from '../../../../src/member/api/service-table.ts';
import { NO_LOGINS, type SignedTokens } from '../../../../src/member/authn/signed-tokens.ts';
import { AuthUserRevokeRoleRequest, RangeRequest } from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { SimThreads } from '../../../sim/sim-threads.ts';
import { usersMember } from '../../../support/core/auth/sim-users.ts';
import { FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { written } from '../../../support/server/requests.ts';
import { simServices } from '../../../support/server/sim-services.ts';

/**
 * Returns a function that reads a key ten times through a connection thread, compares each response
 * with the main thread's, and returns how many reads the thread served itself.
 */
function comparingReader(
  sim: SimMember,
  services = sim.services,
  options: Partial<ServiceOptions> = {},
) {
  const threads = new SimThreads(1, sim.member, services, {
    limits: sim.limits,
    options,
    time: sim.scheduler,
    random: sim.random,
  });
  const read = async (table: ServiceTable, bytes: Uint8Array) => {
    const call = new FakeUnaryCall(sim.headers);
    unaryHandler(table, RANGE_PATH)(call, bytes);
    await sim.until(() => call.isOver);
    return [call.response, call.failure?.message, call.user];
  };
  return async (key: string, fields: Partial<RangeRequest> = {}): Promise<number> => {
    const bytes = RangeRequest.encode(RangeRequest.create({ key: utf8Bytes(key), ...fields }));
    const before = threads.served;
    for (let at = 0; at < 10; at++) {
      assert.deepEqual(await read(threads.table, bytes), await read(services, bytes));
    }
    return threads.served - before;
  };
}

describe('reads in a connection thread', () => {
  it('THREAD-I2: every range gets the same bytes as on the main thread; plain gets bypass it', async () => {
    const sim = new SimMember(1);
    await sim.start();
    await written(sim, 'old', '1');
    const inThread = comparingReader(sim);
    await written(sim, 'new', '2');
    assert.deepEqual(
      [await inThread('old'), await inThread('new'), await inThread('none')],
      [9, 9, 9],
    );
    await written(sim, 'new', '3');
    assert.equal(await inThread('new'), 10, 'a key that was read stays shared when it is written');
    for (const fields of [
      { serializable: true },
      { limit: 1 },
      { sortOrder: 2 },
      { revision: -1 },
    ]) {
      assert.equal(await inThread('new', fields), 10);
    }
    const others = [
      { revision: 2 },
      { keysOnly: true },
      { countOnly: true },
      { minModRevision: 9 },
      { sortOrder: 7 },
      { rangeEnd: utf8Bytes('z') },
    ];
    for (const fields of others) assert.equal(await inThread('new', fields), 0);
    assert.equal(await inThread(''), 0);
  });

  it('THREAD-I2: with auth, serves only permitted keys, and stops when the role is revoked', async () => {
    const users = await usersMember();
    const inThread = comparingReader(users.sim);
    users.as('root');
    assert.ok((await inThread('x')) > 0);
    users.as();
    assert.equal(await inThread('x'), 0);
    users.as('u');
    assert.equal(await inThread('x'), 0);
    assert.ok((await inThread('u')) > 0);
    await users
      .as('root')
      .send('Auth/UserRevokeRole', AuthUserRevokeRoleRequest, { name: 'u', role: 'r' });
    users.as('u');
    assert.equal(await inThread('u', { serializable: true }), 0);
  });

  for (const event of ['a reload', 'a snapshot'] as const) {
    it(`THREAD-I5: ${event} invalidates a token under the same auth revision -> rejected at once`, async () => {
      const { sim } = await usersMember();
      const { member, scheduler, random } = sim;
      let isValid = true;
      const signedTokens: SignedTokens = {
        ...NO_LOGINS,
        find: (_token, done) => done(isValid ? member.auth.root : undefined),
      };
      const { table, limits } = simServices({ member, scheduler, random }, { signedTokens });
      const inThread = comparingReader(sim, table, { signedTokens });
      sim.headers = { token: 'signed' };
      // The rest of the test must fit into the second in which the permissions are cached.
      await sim.until(() => scheduler.wallMs() % 1000 < 100);
      assert.ok((await inThread('x', { serializable: true })) > 0);
      isValid = false;
      if (event === 'a reload') limits.use([]);
      else member.events.stateReplaced.emit();
      assert.equal(await inThread('x', { serializable: true }), 0);
    });
  }

  it('more than CACHED_CALLERS_MAX tokens in a second -> permissions of the rest are not fetched', () => {
    let fetches = 0;
    const cache = new PermissionCache(() => fetches++, {
      wallMs: () => 5000,
      monotonicMs: () => 0,
      pausedMsSince: () => 0,
    });
    for (let at = 0; at < 4 * CACHED_CALLERS_MAX; at++) {
      cache.allows(new FakeUnaryCall({ token: `${at >> 1}` }), RangeRequest.create(), 1);
    }
    assert.equal(fetches, CACHED_CALLERS_MAX);
  });
});
