// run: with threads

/**
 * Compares how etcd and etcd-ts treat active clients when auth is enabled, a password or role
 * changes, or a user is deleted: which requests and streams continue, and which errors occur.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Fields } from '../../support/clients/grpc-client.ts';
import { AuthSide } from '../../support/core/auth/auth-side.ts';
import { auth, passwordOf, type Step } from '../../support/core/auth/auth-workload.ts';
import type { UserStream } from '../../support/core/auth/user-stream.ts';
import { etcdLine, freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const FLAGS = ['--bcrypt-cost=4', '--log-level=debug'];
const KINDS = ['etcd', 'etcd-ts'] as const;
const WATCH = '/etcdserverpb.Watch/Watch';
const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';
const LEASE = '77';
/** Requests under way when something changes may have been found good just before. */
const STALE = '3 etcdserver: revision of auth store is old';
const INVALID_TOKEN = '16 etcdserver: invalid auth token';

function put(key: string, fields: Fields = {}): Step {
  return { path: '/etcdserverpb.KV/Put', request: { key, value: 'v', ...fields } };
}

function get(key: string, fields: Fields = {}): Step {
  return { path: '/etcdserverpb.KV/Range', request: { key, ...fields } };
}

function login(name: string): Step {
  return auth('Authenticate', { name, password: passwordOf(name) });
}

/** What happened on one side, line by line. */
class Story {
  readonly lines: string[] = [];
  readonly #side: AuthSide;

  constructor(side: AuthSide) {
    this.#side = side;
  }

  async send(step: Step, user?: string): Promise<void> {
    const answer = await this.#side.send(step, user);
    const method = step.path.split('/').at(-1);
    this.lines.push(`${user}: ${method} -> ${typeof answer === 'string' ? answer : 'done'}`);
  }

  /** Asks a stream for another watcher, and tells what came of it. */
  async watch(stream: UserStream, key: string, fields: Fields = {}): Promise<void> {
    stream.write({ createRequest: { key, ...fields } });
    await this.tell(`watch ${key}`, stream);
  }

  async tell(what: string, stream: UserStream): Promise<void> {
    const answer = await stream.next();
    this.lines.push(`${what}: ${typeof answer === 'string' ? answer : shown(answer)}`);
  }

  /** After its user has lost the permission, etcd sends the next event, and etcd-ts cancels the watcher. */
  async checkRevoked(stream: UserStream, kind: string | undefined): Promise<void> {
    const answer = shown((await stream.next()) as Fields);
    assert.match(
      answer,
      kind === 'etcd' ? /"events":\[[^\]]/ : /"cancelReason":"rpc error.*"events":\[\]/,
    );
  }

  /** Goes on writing while `change` is made, and tells what the writer was told then and afterwards. */
  async during(change: Step, writers: readonly (string | undefined)[]): Promise<void> {
    let isOver = false;
    const running = new Set<number>();
    const write = async (user: string | undefined, writer: number): Promise<string> => {
      const told = new Set<unknown>();
      // Some puts begin after the change, however the requests interleave.
      for (let putsAfter = 0; putsAfter < 10;) {
        if (isOver) putsAfter++;
        const answer = await this.#side.send(put('a'), user);
        if (typeof answer === 'string') told.add(answer);
        running.add(writer);
      }
      told.delete(STALE);
      return `${user} was told meanwhile: ${[...told].join()}`;
    };
    const writing = writers.map(write);
    await until('all writers run', () => running.size === writers.length);
    await this.send(change, writers.includes('root') ? 'root' : undefined);
    isOver = true;
    this.lines.push(...(await Promise.all(writing)));
  }
}

function shown(answer: Fields): string {
  const events = ((answer['events'] ?? []) as Fields[]).map(({ type }) => type);
  const { created, canceled, cancelReason, compactRevision, TTL } = answer;
  return JSON.stringify({ created, canceled, cancelReason, compactRevision, TTL, events });
}

const SETUP: readonly Step[] = [
  auth('UserAdd', { name: 'root', password: passwordOf('root') }),
  auth('UserGrantRole', { user: 'root', role: 'root' }),
  auth('RoleAdd', { name: 'r' }),
  auth('RoleGrantPermission', { name: 'r', perm: { key: 'a', permType: 'READWRITE' } }),
  auth('UserAdd', { name: 'ann', password: passwordOf('ann') }),
  auth('UserGrantRole', { user: 'ann', role: 'r' }),
];

describe('auth changes under traffic', { skip: liveSkipReason('etcd') }, () => {
  const sides: AuthSide[] = [];

  before(async () => {
    const members = KINDS.map((kind) => MemberProcess.start({ kind, flags: FLAGS }));
    sides.push(...(await Promise.all(members)).map((member) => new AuthSide(member)));
  });

  after(async () => {
    for (const side of sides) {
      side.close();
      await side.member.dispose();
    }
  });

  /** Plays the same on both sides. */
  async function same(play: (side: AuthSide, story: Story) => Promise<void>): Promise<void> {
    const stories = sides.map(async (side) => {
      const story = new Story(side);
      await play(side, story);
      return story.lines;
    });
    const [expected = [], got] = await Promise.all(stories);
    assert.deepEqual(got, expected);
    assert.doesNotMatch(expected.join('\n'), / 14 /, 'no connection was lost');
  }

  it('auth enabled -> anonymous requests fail, and only etcd keeps their watches', async () => {
    await same(async (side, story) => {
      for (const step of SETUP) await story.send(step);
      await story.send({ path: '/etcdserverpb.Lease/LeaseGrant', request: { ID: LEASE, TTL: 60 } });
      await story.send(put('l', { lease: LEASE }));
      const [watch, keepAlive] = [side.open(WATCH, undefined), side.open(KEEP_ALIVE, undefined)];
      await story.watch(watch, 'w');
      keepAlive.write({ ID: LEASE });
      await story.tell('keep-alive', keepAlive);
      await story.during(auth('AuthEnable'), [undefined, undefined]);
      await story.send(put('a'));
      await story.send(get('a', { serializable: true }));
      await story.send(login('root'));
      await story.send(put('w'), 'root');
      await story.checkRevoked(watch, KINDS[sides.indexOf(side)]);
      await story.watch(watch, 'x');
      keepAlive.write({ ID: LEASE });
      await story.tell('keep-alive', keepAlive);
      watch.cancel();
      keepAlive.cancel();
    });
  });

  it("root's password changed -> its tokens fail; watches and other users continue", async () => {
    await same(async (side, story) => {
      await story.send(login('ann'));
      const watch = side.open(WATCH, 'root');
      await story.watch(watch, 'a', { filters: ['NOPUT'] });
      await story.watch(watch, 'w');
      const password = passwordOf('root');
      await story.during(auth('UserChangePassword', { name: 'root', password }), ['root', 'ann']);
      await story.send(put('w'), 'root');
      await story.watch(watch, 'x');
      await story.send(login('root'));
      await story.send(put('w'), 'root');
      await story.tell('event', watch);
      // The stream has the token that it began with.
      await story.watch(watch, 'x');
      watch.cancel();
    });
  });

  it('a learner authenticates callers, and serves only the RPCs of a learner', async () => {
    await same(async (side, story) => {
      const peerPort = await freePort();
      const url = `http://127.0.0.1:${peerPort}`;
      const request = { peerURLs: [url], isLearner: true };
      await story.send({ path: '/etcdserverpb.Cluster/MemberAdd', request }, 'root');
      const member = await MemberProcess.start({
        kind: KINDS[sides.indexOf(side)] ?? 'etcd-ts',
        name: 'learner',
        peerPort,
        initialCluster: `default=${side.member.peerUrl},learner=${url}`,
        flags: [...FLAGS, '--initial-cluster-state=existing'],
      });
      const learner = new AuthSide(member, side);
      const told = new Story(learner);
      // Simple tokens are not in snapshots, and since 3.6 etcd may send a new member one.
      for (const user of ['root', 'ann']) await story.send(login(user));
      // etcd waits only for the entry before a token's login; etcd-ts must wait for the login.
      if (KINDS[sides.indexOf(side)] === 'etcd') {
        const read = get('a', { serializable: true });
        await until(
          'the learner applies the logins',
          async () => (await learner.send(read, 'ann')) !== INVALID_TOKEN,
        );
      }
      for (const user of ['root', 'ann', undefined]) {
        await told.send(get('a', { serializable: true }), user);
        await told.send(get('x', { serializable: true }), user);
        await told.send(get('a'), user);
        await told.send(put('a'), user);
        await told.send({ path: '/etcdserverpb.Cluster/MemberList', request: {} }, user);
      }
      await told.send(login('ann'));
      // Members of 3.5 say of what learners do not do that it is unavailable.
      story.lines.push(
        ...told.lines.map((line) =>
          etcdLine() === '3.5' ? line.replace('14 etcdserver: rpc', '9 etcdserver: rpc') : line,
        ),
      );
      learner.close();
      await member.dispose();
    });
  });

  it("a role revoked -> the user's requests are denied, and only etcd keeps its watch", async () => {
    await same(async (side, story) => {
      const watch = side.open(WATCH, 'ann');
      await story.watch(watch, 'a');
      await story.watch(watch, 'b');
      await story.send(auth('UserRevokeRole', { name: 'ann', role: 'r' }), 'root');
      await story.send(put('a'), 'ann');
      await story.send(get('a'), 'ann');
      await story.send(put('a'), 'root');
      await story.checkRevoked(watch, KINDS[sides.indexOf(side)]);
      await story.watch(watch, 'a');
      await story.send(auth('UserGrantRole', { user: 'ann', role: 'r' }), 'root');
      await story.watch(watch, 'a');
      watch.cancel();
    });
  });

  it('a user deleted -> its token fails, only etcd keeps its watch, its name is reusable', async () => {
    await same(async (side, story) => {
      const [watch, keepAlive] = [side.open(WATCH, 'ann'), side.open(KEEP_ALIVE, 'ann')];
      await story.watch(watch, 'a');
      keepAlive.write({ ID: '1' });
      await story.tell('keep-alive', keepAlive);
      await story.send(auth('UserDelete', { name: 'ann' }), 'root');
      await story.send(put('a'), 'ann');
      await story.send(login('ann'));
      await story.send(put('a'), 'root');
      await story.checkRevoked(watch, KINDS[sides.indexOf(side)]);
      await story.watch(watch, 'a');
      keepAlive.write({ ID: '1' });
      await story.tell('keep-alive', keepAlive);
      await story.send(auth('UserAdd', { name: 'ann', password: passwordOf('ann') }), 'root');
      await story.send(put('a'), 'ann');
      await story.send(login('ann'));
      await story.send(put('a'), 'ann');
      watch.cancel();
      keepAlive.cancel();
    });
  });

  it('auth disabled -> requests succeed with or without a token', async () => {
    await same(async (_, story) => {
      await story.during(auth('AuthDisable'), ['root', 'ann']);
      await story.send(put('a'), 'ann');
      await story.send(put('a'));
    });
  });

  it('API-I16: no password on disk; no password or token in logs or metrics', async () => {
    const ours = sides[1]?.member as MemberProcess;
    const metrics = await (await fetch(`http://${ours.endpoint}/metrics`)).text();
    const files = readdirSync(ours.dataDir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name)));
    assert.ok(files.some((file) => file.includes('ann')));
    const shown = [Buffer.from(ours.log), Buffer.from(metrics)];
    const password = passwordOf('');
    assert.ok([...files, ...shown].every((text) => !text.includes(password)));
    const tokens = sides[1]?.tokens ?? [];
    assert.ok(tokens.length > 1);
    for (const token of tokens) assert.ok(shown.every((text) => !text.includes(token)));
  });
});
