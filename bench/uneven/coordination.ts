/** Scenarios for leases, watches, locks and auth. */
import assert from 'node:assert/strict';
import {
  AuthService,
  ElectionService,
  KVService,
  LeaseService,
  LockService,
  Permission,
  PermissionType,
  UserAddOptions,
  WatchCreateRequest,
  WatchService,
} from '../../src/pb/index.ts';
import { keyOf, span, type Trial, times } from './trial.ts';

const { Put, Range } = KVService.methods;
const { LeaseGrant, LeaseKeepAlive, LeaseLeases, LeaseRevoke, LeaseTimeToLive } =
  LeaseService.methods;

export async function leases(trial: Trial, scale: number): Promise<void> {
  const { call } = trial;
  const count = 1500 * scale;
  // Clients may choose IDs that differ only in their high bits.
  const id = (at: number): bigint => BigInt(at + 1) << 32n;
  await trial.step('grants with scattered TTLs', count, (at) =>
    call(LeaseGrant, { ID: id(at), TTL: 600 + trial.below(1e5) }),
  );
  await trial.step('attach, half of the keys to one lease', 1, () =>
    trial.fill(2 * count, (at) => ({
      key: keyOf((at * 38_197) % (2 * count)),
      lease: id(trial.skewed(1, count) - 1),
    })),
  );
  await trial.step('keep-alives, half of them unknown', 1, () => {
    let waiting = 2 * count;
    const stream = trial.open(LeaseKeepAlive, () => waiting--);
    for (let at = 0; at < 2 * count; at++) stream.send({ ID: id(trial.below(2 * count)) });
    return trial.until(() => waiting === 0);
  });
  let renewed = 0;
  const renewals = trial.open(LeaseKeepAlive, () => renewed++);
  await trial.step('keep-alives of all leases', 1, async () => {
    await renewals.sendEach(count, (at) => ({ ID: id(at) }));
    await trial.until(() => renewed === count);
  });
  await trial.step('keep-alives, each on its own stream', count / 3, (at) =>
    call(LeaseKeepAlive, { ID: id(at) }),
  );
  await trial.step('keys of the largest lease', 20, () =>
    call(LeaseTimeToLive, { ID: id(0), keys: true }),
  );
  await trial.step('TTL', count, (at) => call(LeaseTimeToLive, { ID: id(at) }));
  await trial.step('TTL with keys', 200, (at) =>
    call(LeaseTimeToLive, { ID: id(at % 10), keys: true }),
  );
  await trial.step('list', 20, () => call(LeaseLeases, {}));
  await trial.step('revoke', count / 3, (at) => call(LeaseRevoke, { ID: id(at) }));
  await trial.step('grant, put and expire', 1, async () => {
    await times(200 * scale, async (at) => {
      const { ID } = await call(LeaseGrant, { TTL: 2 + trial.below(2) });
      await call(Put, { key: keyOf(1e7 + at), lease: ID });
    });
    await trial.until(
      async () => (await call(Range, { ...span(1e7, 2e7), countOnly: true })).count === 0,
    );
  });
}

export async function watches(trial: Trial, scale: number): Promise<void> {
  const count = 2000 * scale;
  const seen = { created: 0, canceled: 0, events: 0, progress: 0 };
  const stream = trial.open(WatchService.methods.Watch, ({ created, canceled, events }) => {
    if (created) seen.created++;
    else if (canceled) seen.canceled++;
    else if (events.length === 0) seen.progress++;
    seen.events += events.length;
  });
  let expected = 0;
  await trial.step('create overlapping and equal ranges', 1, () => {
    for (let at = 0; at < count; at++) {
      const from = at % 2 === 0 ? 0 : trial.below(count);
      const to = at % 2 === 0 ? 1 : Math.min(count, from + trial.skewed(4, 1000));
      expected += Math.ceil(to / 4) - Math.ceil(from / 4);
      stream.send({
        createRequest: WatchCreateRequest.create({ ...span(from, to), prevKv: at % 3 === 0 }),
      });
    }
    return trial.until(() => seen.created === count);
  });
  await trial.step('live delivery', 1, async () => {
    await times(count / 4, (at) =>
      trial.call(Put, { key: keyOf(4 * ((at * 38_197) % (count / 4))) }),
    );
    await trial.until(() => seen.events === expected);
  });
  await trial.step('progress requests', 1, () => {
    for (let at = 0; at < 100; at++) stream.send({ progressRequest: {} });
    return trial.until(() => seen.progress > 0);
  });
  await trial.step('cancel half in random order', 1, () => {
    for (let at = 0; at < count / 2; at++)
      stream.send({ cancelRequest: { watchId: BigInt((at * 38_197) % count) } });
    return trial.until(() => seen.canceled === count / 2);
  });
  await trial.step('abandon the rest', 1, () => {
    stream.cancel();
    return trial.call(Put, { key: keyOf(0) });
  });
}

export async function singleWatchers(trial: Trial, scale: number): Promise<void> {
  const count = 3000 * scale;
  const seen = { created: 0, canceled: 0, events: 0 };
  const stream = trial.open(WatchService.methods.Watch, ({ created, canceled, events }) => {
    if (created) seen.created++;
    else if (canceled) seen.canceled++;
    seen.events += events.length;
  });
  const put = (): Promise<unknown> => trial.call(Put, { key: keyOf(trial.below(count)) });
  const putOneByOne = async (): Promise<void> => {
    for (let at = 0; at < 1000; at++) await put();
  };
  await trial.step('first puts of 100 callers', 5000, put);
  await trial.step('1,000 puts of one caller, without watchers', 1, putOneByOne);
  await trial.stepBesidePuts('create', async () => {
    await stream.sendEach(count, (at) => ({
      createRequest: WatchCreateRequest.create({ key: keyOf(at) }),
    }));
    await trial.until(() => seen.created === count);
  });
  await trial.step('1,000 puts of one caller', 1, putOneByOne);
  await trial.step('puts of 100 callers', 5000, put);
  await trial.until(() => seen.events === 6000);
  await trial.stepBesidePuts('cancel', async () => {
    await stream.sendEach(count, (at) => ({ cancelRequest: { watchId: BigInt(at) } }));
    await trial.until(() => seen.canceled === count);
  });
  await trial.stepBesidePuts('create at the first revision', async () => {
    await stream.sendEach(count, (at) => ({
      createRequest: WatchCreateRequest.create({ key: keyOf(at), startRevision: 1 }),
    }));
    await trial.until(() => seen.created === 2 * count && seen.events === 6000 + 12_000);
  });
  stream.cancel();
  const streams: { cancel(): void }[] = [];
  const watch = (at: number): Promise<unknown> =>
    new Promise((resolve) => {
      const own = trial.open(WatchService.methods.Watch, resolve);
      own.send({ createRequest: WatchCreateRequest.create({ key: keyOf(at) }) });
      streams.push(own);
    });
  await trial.stepBesidePuts('create, a stream each', () => times(count, watch));
  await trial.step('1,000 puts of one caller, a stream each', 1, putOneByOne);
  await trial.stepBesidePuts('close the streams', async () => {
    for (const own of streams) own.cancel();
    await put();
  });
}

/** Each waiter reads the whole queue, so both servers do quadratic work. */
export async function locks(trial: Trial, scale: number): Promise<void> {
  const { call } = trial;
  const { Lock, Unlock } = LockService.methods;
  const { Campaign, Resign } = ElectionService.methods;
  const ids = Array.from({ length: 60 * scale }, (_, at) => BigInt(at + 1));
  await Promise.all(ids.map((ID) => call(LeaseGrant, { ID, TTL: 600 })));
  await trial.step('waiters for one lock', 1, () =>
    Promise.all(
      ids.map(async (lease) => call(Unlock, await call(Lock, { name: keyOf(0), lease }))),
    ),
  );
  await trial.step('candidates in one election', 1, () =>
    Promise.all(
      ids.map(async (lease) => call(Resign, await call(Campaign, { name: keyOf(1), lease }))),
    ),
  );
  await trial.step('waiters that give up', 1, async () => {
    const queued = async (): Promise<number> =>
      (await call(Range, { ...span(2, 3), countOnly: true })).count;
    await call(Lock, { name: keyOf(2) });
    const waiters = ids.map((lease) => {
      const stream = trial.open(Lock, () => undefined);
      stream.send({ name: keyOf(2), lease });
      stream.halfClose();
      return stream;
    });
    await trial.until(async () => (await queued()) === ids.length + 1);
    for (const waiter of waiters) waiter.cancel();
    await Promise.all(ids.map((ID) => call(LeaseRevoke, { ID })));
    await trial.until(async () => (await queued()) === 1);
  });
}

/** Each grant rewrites the row of its role or user, so both servers do quadratic work. */
export async function auth(trial: Trial, scale: number): Promise<void> {
  const { call } = trial;
  const { methods } = AuthService;
  const count = 50 * scale;
  for (const name of ['root', 'wide']) {
    await call(methods.UserAdd, { name, password: name });
    await call(methods.RoleAdd, { name });
    await call(methods.UserGrantRole, { user: name, role: name });
  }
  const grant = (name: string, at: number): Promise<unknown> =>
    call(methods.RoleGrantPermission, {
      name,
      perm: Permission.create({ ...span(2 * at, 2 * at + 1), permType: PermissionType.READWRITE }),
    });
  await trial.step('permissions of one role', 2 * count, (at) =>
    grant('wide', (at * 38_197) % (2 * count)),
  );
  await trial.step('users, and roles of one user', count, async (at) => {
    const name = `name-${at}`;
    await call(methods.UserAdd, { name, options: UserAddOptions.create({ noPassword: true }) });
    await call(methods.RoleAdd, { name });
    await grant(name, at);
    await call(methods.UserGrantRole, { user: 'wide', role: name });
  });
  await call(methods.AuthEnable, {});
  const root = trial.connect({ name: 'root', password: 'root' });
  const wide = trial.connect({ name: 'wide', password: 'wide' });
  for (const client of [root, wide]) await client.call(Range, { key: keyOf(0) });
  await trial.step('permitted puts and denied gets', 5 * count, async () => {
    await wide.call(Put, { key: keyOf(2 * trial.below(count)) });
    await assert.rejects(wide.call(Range, span(0, count)), /permission denied/);
  });
  await trial.step('list users', 200, () => root.call(methods.UserList, {}));
  await trial.step('delete roles between gets', 1, async () => {
    for (let at = 0; at < 50; at++) {
      await root.call(methods.RoleDelete, { role: `name-${at}` });
      await wide.call(Range, { key: keyOf(0) });
    }
  });
}
