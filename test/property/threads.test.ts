/** A differential test: one random history, played on a member without and with connection threads. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../src/base/utf8.ts';
import type { ServiceTable } from '../../src/grpc/index.ts';
import type { Limits } from '../../src/member/api/limits/limits.ts';
import { unaryHandler } from '../../src/member/api/relayed/main-thread-methods.ts';
import { readLimits } from '../../src/member/config/limits-file.ts';
import {
  AlarmAction,
  AlarmType,
  AuthenticateResponse,
  AuthService,
  KVService,
  LeaseService,
  MaintenanceService,
  type MethodDescriptor,
  Permission,
  PermissionType,
} from '../../src/pb/index.ts';
import { ROW_PREFIX } from '../../src/v2/index.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { OPTIONS_DEFAULT, SimMember } from '../sim/sim-member.ts';
import { SimThreads } from '../sim/sim-threads.ts';
import { FakeUnaryCall } from '../support/server/fake-calls.ts';
import { simServices } from '../support/server/sim-services.ts';

const SEEDS = Number(process.env['SEEDS'] ?? 10);
const STEPS = 30;
/** Forged tokens that are first used while a change is in flight. */
const FORGED = 6;
const AUTH = AuthService.methods;
const { Range, Put, DeleteRange } = KVService.methods;
const KEYS = ['a', 'b', 'missing', `${ROW_PREFIX}k`, ''].map((key) => utf8Bytes(key));
const LEASE = 7n;
/** So low that no allowance refills during a history: both members then decide alike at any time. */
const RATE = 'requests-per-second: 0.00001';

interface Caller {
  readonly headers?: Readonly<Record<string, string>>;
  readonly clientCommonName?: string;
}

const ADMIN: Caller = { clientCommonName: 'root' };

/**
 * Plays the history of a seed. All choices come from `#random`, whose use does not depend on timing,
 * so the history is the same for any number of threads.
 */
class History {
  readonly results: string[] = [];
  readonly threads: SimThreads | undefined;
  readonly #sim: SimMember;
  readonly #random: SeededRandom;
  readonly #table: ServiceTable;
  readonly #limits: Limits;
  readonly #tokens = new Map<string, string>();
  #forged: Caller[] = [];
  #changes = 0;

  constructor(sim: SimMember, seed: number, threads: number) {
    const { member, scheduler, random } = sim;
    const options = { enableV2: true };
    const { table, limits } = simServices({ member, scheduler, random }, options);
    if (threads > 0)
      this.threads = new SimThreads(threads, member, table, {
        time: scheduler,
        random,
        limits,
        options,
      });
    this.#sim = sim;
    this.#random = new SeededRandom(seed);
    this.#table = this.threads?.table ?? table;
    this.#limits = limits;
  }

  async play(): Promise<void> {
    await this.#addUser('root');
    await this.#change(AUTH.UserGrantRole, { user: 'root', role: 'root' });
    await this.#change(AUTH.RoleAdd, { name: 'r' });
    await this.#grant('a');
    await this.#addUser('u');
    await this.#change(LeaseService.methods.LeaseGrant, { ID: LEASE, TTL: 1_000_000 });
    await this.#change(AUTH.AuthEnable, {});
    await this.#logIn();
    for (let step = 0; step < STEPS; step++) {
      this.#forged = [];
      const undo = await this.#pick(this.#events)();
      await this.#probe();
      if (undo === undefined) continue;
      await undo();
      await this.#probe();
    }
  }

  /** An event that would hide most others returns the function that undoes it. */
  readonly #events: readonly (() => Promise<(() => unknown) | undefined>)[] = [
    ...[
      () => this.#logIn(),
      () => this.#grant(this.#pick(['a', 'b'])),
      () =>
        this.#change(AUTH.RoleRevokePermission, {
          role: 'r',
          key: utf8Bytes(this.#pick(['a', 'b'])),
        }),
      async () => {
        await this.#change(AUTH.AuthDisable, {});
        await this.#change(AUTH.AuthEnable, {});
      },
    ].map((event) => () => event().then(() => undefined)),
    async () => {
      await this.#change(AUTH.AuthDisable, {});
      return () => this.#change(AUTH.AuthEnable, {});
    },
    async () => {
      await this.#change(AUTH.UserRevokeRole, { name: 'u', role: 'r' });
      return () => this.#change(AUTH.UserGrantRole, { user: 'u', role: 'r' });
    },
    async () => {
      await this.#change(AUTH.UserChangePassword, { name: 'u', password: 'u' });
      return () => this.#logIn();
    },
    async () => {
      await this.#change(AUTH.UserDelete, { name: 'u' });
      return () => this.#addUser('u');
    },
    async () => {
      await this.#sim.pass(this.#pick([1000, 1000, OPTIONS_DEFAULT.authTokenTtlMs + 1000]));
      return () => this.#logIn();
    },
    async () => {
      const scope = this.#pick(['', 'user: u,', 'user: "*",', 'prefix: a,', 'common-name: u,']);
      this.#limits.use(await readLimits(utf8Bytes(`limits: [{${scope} ${RATE}}]`)));
      return () => this.#limits.use([]);
    },
    async () => {
      const alarm = this.#pick([AlarmType.NOSPACE, AlarmType.CORRUPT]);
      await this.#alarm(AlarmAction.ACTIVATE, alarm);
      return () => this.#alarm(AlarmAction.DEACTIVATE, alarm);
    },
    () => {
      this.#sim.member.quota.bytes = 1;
      return Promise.resolve(() => {
        this.#sim.member.quota.bytes = OPTIONS_DEFAULT.quotaBackendBytes;
        return this.#alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE);
      });
    },
    // A cluster of one never has these states, so the status is overridden where both paths read it.
    () => {
      const { shared } = this.#sim.member;
      const [flag, value] = this.#pick([
        ['isLearner', true],
        ['isRepairing', true],
        ['hasLeader', false],
        ['hasClusterVersion', false],
      ] as const);
      Object.defineProperty(shared, flag, { value, configurable: true }).changed();
      return Promise.resolve(() => {
        Reflect.deleteProperty(shared, flag);
        shared.changed();
      });
    },
  ];

  async #addUser(name: string): Promise<void> {
    await this.#change(AUTH.UserAdd, { name, password: name });
    await this.#change(AUTH.UserGrantRole, { user: name, role: 'r' });
  }

  #grant(key: string): Promise<void> {
    const permType = this.#pick([PermissionType.READ, PermissionType.READWRITE]);
    const perm = Permission.create({ permType, key: utf8Bytes(key) });
    return this.#change(AUTH.RoleGrantPermission, { name: 'r', perm });
  }

  #alarm(action: AlarmAction, alarm: AlarmType): Promise<void> {
    const memberID = this.#sim.member.cluster.localId;
    return this.#change(MaintenanceService.methods.Alarm, { action, alarm, memberID });
  }

  async #logIn(): Promise<void> {
    for (const name of ['root', 'u']) {
      const call = this.#send({}, AUTH.Authenticate, { name, password: name });
      await this.#sim.until(() => call.isOver);
      this.#tokens.set(
        name,
        AuthenticateResponse.decode(call.response ?? assert.fail(call.failure?.message)).token,
      );
    }
  }

  /** Makes a change while reads race with it. Their results depend on timing and are not compared. */
  async #change<R>(
    method: MethodDescriptor<R, unknown>,
    fields: NoInfer<Partial<R>>,
  ): Promise<void> {
    const forged = Array.from({ length: FORGED }, (_, at) => ({
      headers: { token: `forged${this.#changes}-${at}.1` },
    }));
    this.#changes++;
    this.#forged.push(...forged);
    const change = this.#send(ADMIN, method, fields);
    const racing: FakeUnaryCall[] = [];
    const time = this.#sim.scheduler;
    const startMs = time.monotonicMs();
    const race = (caller: Caller): void => {
      for (let at = 0; at < 5; at++)
        racing.push(this.#send(caller, Range, { key: utf8Bytes('a'), serializable: true }));
    };
    for (const [at, caller] of forged.entries()) {
      race(caller);
      race(this.#holderOf('u'));
      await this.#sim.until(() => change.isOver || time.monotonicMs() > startMs + at);
    }
    await this.#sim.until(() => change.isOver && racing.every(({ isOver }) => isOver));
    this.results.push(`${method.name}: ${change.failure?.message ?? 'OK'}`);
  }

  /** Sends requests after the last change was acknowledged, and records their results. */
  async #probe(): Promise<void> {
    const callers = [
      {},
      ADMIN,
      { clientCommonName: 'u' },
      this.#holderOf('u'),
      this.#holderOf('root'),
    ];
    const get = { key: utf8Bytes('a'), serializable: true };
    if (this.#sim.member.shared.limitsReads) {
      // Callers can share an allowance, so the order of their requests matters.
      for (const caller of callers) await this.#compare([caller], Range, get);
    } else await this.#compare([...this.#forged, ...callers], Range, get);
    for (let at = 0; at < 4; at++) {
      const caller: Caller = this.#pick(callers);
      const extra = this.#pick([
        {},
        {},
        { hasleader: 'true' },
        { hasleader: 'true' },
        { 'client-api-version': '\xff' },
      ]);
      const from = [{ ...caller, headers: { ...caller.headers, ...extra } }];
      const key = this.#pick([...KEYS, ...KEYS.slice(0, 2)]);
      const value = utf8Bytes(String(this.results.length));
      await this.#pick([
        () => this.#compare(from, Range, { key }),
        () => this.#compare(from, Range, { key, serializable: true }),
        () => this.#compare(from, Put, { key, value }),
        () => this.#compare(from, Put, { key, value, lease: this.#pick([0n, LEASE, 9n]) }),
        () => this.#compare(from, DeleteRange, { key }),
      ])();
    }
  }

  /** Each caller sends the request three times at once. Equal requests may complete in any order. */
  async #compare<R>(
    callers: readonly Caller[],
    method: MethodDescriptor<R, unknown>,
    fields: NoInfer<Partial<R>>,
  ): Promise<void> {
    const groups = callers.map((caller) => [0, 1, 2].map(() => this.#send(caller, method, fields)));
    await this.#sim.until(() => groups.every((calls) => calls.every(({ isOver }) => isOver)));
    for (const [at, calls] of groups.entries()) {
      this.results.push(`${method.name} by caller ${at}: ${calls.map(resultOf).sort().join('; ')}`);
    }
  }

  #send<R>(
    caller: Caller,
    { path, request }: MethodDescriptor<R, unknown>,
    fields: NoInfer<Partial<R>>,
  ): FakeUnaryCall {
    const { headers, clientCommonName } = caller;
    const call = Object.assign(new FakeUnaryCall(headers), { clientCommonName });
    unaryHandler(this.#table, path)(call, request.encode(request.create(fields)));
    return call;
  }

  #holderOf(user: string): Caller {
    return { headers: { token: this.#tokens.get(user) ?? 'none' } };
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }
}

function resultOf({ response = new Uint8Array(), failure, user = '-' }: FakeUnaryCall): string {
  const error = failure && `${failure.code} ${failure.message.replace(/retry in \d+ms/, 'retry')}`;
  return `${user} ${error ?? Buffer.from(response).toString('hex')}`;
}

async function play(seed: number, threads: number): Promise<History> {
  const sim = new SimMember(seed);
  await sim.start();
  const history = new History(sim, seed, threads);
  await history.play();
  assert.deepEqual(sim.fatals, []);
  return history;
}

describe('connection threads, compared with the main thread', () => {
  it('THREAD-I5: random requests, auth changes, limits and alarms -> the same results with 0 and 3 threads', async () => {
    let [all, reads, puts] = ['', 0, 0];
    for (let seed = 1; seed <= SEEDS; seed++) {
      const [without, threaded] = [await play(seed, 0), await play(seed, 3)];
      for (const [at, expected] of without.results.entries()) {
        assert.equal(
          threaded.results[at],
          expected,
          `seed ${seed}, result ${at}:\n${threaded.results[at]}\n${expected}`,
        );
      }
      const { served = 0, requests } = threaded.threads ?? {};
      all += without.results.join('\n');
      reads += served;
      puts += (requests?.counts.unary.get('unknown') ?? 0) - served;
    }
    assert.ok(reads > 100 * SEEDS && puts > 10 * SEEDS, `fast paths: ${reads} reads, ${puts} puts`);
    for (const text of [
      'invalid auth token',
      'permission denied',
      'too many requests',
      'space exceeded',
      'corrupt cluster',
      'for learner',
      'no leader',
      'not capable',
    ]) {
      assert.ok(all.includes(text), `no history has "${text}"`);
    }
  });
});
