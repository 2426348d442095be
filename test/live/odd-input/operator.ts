/**
 * Keeps the cluster worth calling. Some calls rightly make it reject most others: they raise an alarm,
 * enable auth, or add a voter that never starts. The operator undoes that, and recreates what calls delete.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Metadata } from '@grpc/grpc-js';
import { ROW_PREFIX } from '../../../src/v2/index.ts';
import type { SeededRandom } from '../../sim/seeded-random.ts';
import { type CallError, call, type Fields } from '../../support/clients/grpc-client.ts';
import type { MemberProcess } from '../../support/processes.ts';
import { TIMEOUT_MS, until } from '../../support/until.ts';
import { FIXTURES, type Scene } from './draw.ts';
import { bytesOf, oddText } from './odd-values.ts';
import type { Testbed } from './testbed.ts';
import { V2_ROOT } from './v2-calls.ts';

const { password, user, role, spare, leases, keys, election } = FIXTURES;
const SPARES = 2;
const ROOT = { name: 'root', password };

/** What an election, a restart or a recent change of the membership causes. */
const TEMPORARY = /UNAVAILABLE|unhealthy cluster|not enough started|proposal dropped|context/;
const STALE_TOKEN = /invalid auth token|user name is empty|revision of auth store is old/;

export class Operator {
  readonly #testbed: Testbed;
  readonly #scene: Scene;
  readonly #hasAuth: boolean;
  #token: string | undefined;
  #sparesAdded = 0;

  constructor(testbed: Testbed, scene: Scene, hasAuth: boolean) {
    this.#testbed = testbed;
    this.#scene = scene;
    this.#hasAuth = hasAuth;
  }

  /** Creates the root users, and adds the mock peer as a learner. */
  async setUp(mockUrl: string): Promise<void> {
    await this.#call('Auth/UserAdd', ROOT, /already exists/);
    await this.#call('Auth/UserGrantRole', { user: 'root', role: 'root' });
    await this.#v2('PUT', 'auth/users/root', { user: 'root', password });
    const learner = { peerURLs: [mockUrl], isLearner: true };
    await this.#call('Cluster/MemberAdd', learner, /Peer URLs already exists/);
    const members = await this.#members();
    const idOf = (found: Fields | undefined): bigint => BigInt(String(found?.['ID']));
    this.#scene.mockId = idOf(members.find(({ isLearner }) => isLearner === true));
    this.#scene.voters = [0, 1, 2].map((at) => idOf(members.find(({ name }) => name === `m${at}`)));
  }

  /** Undoes whatever makes the cluster reject calls, and updates the scene. */
  async restore(): Promise<void> {
    const { alarms } = await this.#call('Maintenance/Alarm', { action: 'GET' });
    for (const alarm of alarms as Fields[])
      await this.#call('Maintenance/Alarm', { ...alarm, action: 'DEACTIVATE' });
    await this.#restoreAuth();
    const scene = this.#scene;
    const added = (await this.#members()).filter(
      ({ ID }) => ![...scene.voters, scene.mockId].includes(BigInt(String(ID))),
    );
    for (const { ID } of added.filter(({ isLearner }) => isLearner === false))
      await this.#call('Cluster/MemberRemove', { ID }, /member not found/);
    scene.spares = added.flatMap(({ ID, isLearner }) =>
      isLearner === true ? BigInt(String(ID)) : [],
    );
    const status = await this.#call('Maintenance/Status', {});
    if ((status['downgradeInfo'] as Fields | null)?.['enabled'] === true)
      await this.#call('Maintenance/Downgrade', { action: 'CANCEL' }, /no inflight downgrade/);
    const { clusterId, revision } = status['header'] as Fields;
    scene.clusterId = BigInt(String(clusterId));
    scene.revision = Number(revision);
    scene.term = Number(status['raftTerm']);
    scene.leaderAt = Math.max(0, scene.voters.indexOf(BigInt(String(status['leader']))));
  }

  /** Recreates the fixtures and the spare members. The cluster must accept calls. */
  async prepare(): Promise<void> {
    const { spares } = this.#scene;
    for (const id of spares.slice(SPARES))
      await this.#call('Cluster/MemberRemove', { ID: String(id) }, /member not found/);
    for (let count = spares.length; count < SPARES; count++) {
      const peerURLs = [`unix://${this.#testbed.directory}/spare-${this.#sparesAdded++}`];
      await this.#call(
        'Cluster/MemberAdd',
        { peerURLs, isLearner: true },
        /already exist|too many learner/,
      );
    }
    await this.#v2('PUT', 'auth/roles/r', { role: 'r' });
    await this.#v2('PUT', 'auth/users/u', { user: 'u', password });
    await this.#v2('PUT', 'keys/d/a');
    const perm = { permType: 'READWRITE', key: keys[0] };
    await this.#call('Auth/RoleAdd', { name: role }, /already exists/);
    await this.#call('Auth/RoleGrantPermission', { name: role, perm });
    await this.#call('Auth/UserAdd', { name: user, password }, /already exists/);
    await this.#call('Auth/UserChangePassword', { name: user, password });
    await this.#call('Auth/UserGrantRole', { user, role });
    await this.#call('Auth/UserAdd', { name: spare, password }, /already exists/);
    await this.#call('Auth/RoleAdd', { name: spare }, /already exists/);
    for (const id of leases)
      await this.#call('Lease/LeaseGrant', { ID: String(id), TTL: 600 }, /already exists/);
    // This also releases the locks.
    await this.#call('KV/DeleteRange', { key: '/b', rangeEnd: '/m' });
    await this.#call('KV/Txn', {
      success: keys.map((key) => ({ requestPut: { key, value: 'a' } })),
    });
    await this.#call('KV/Put', { key: election.key, lease: String(election.lease) }, /not found/);
    const { kvs } = await this.#call('KV/Range', { key: election.key });
    this.#scene.electionRevision = Number((kvs as Fields[])[0]?.['createRevision'] ?? 0);
    await this.restore();
  }

  /** Fails unless each member serves a write, and all have the same hash. */
  async checkAgreement(): Promise<void> {
    const { cluster } = this.#testbed;
    for (const member of cluster.members)
      await this.#call('KV/Put', { key: 'check' }, undefined, member);
    // Longer than the wait for equal hashes, whose failure names them.
    await within('HashKV', cluster.equalHash(cluster.members, this.#metadata()), 2 * TIMEOUT_MS);
  }

  /** Writes where the v2 API keeps its rows, through a member that does not serve that API. */
  async putUnderV2Prefix(member: MemberProcess, random: SeededRandom): Promise<void> {
    const range = { key: ROW_PREFIX, rangeEnd: `${ROW_PREFIX}~`, keysOnly: true };
    const rows = (await this.#call('KV/Range', range))['kvs'] as Fields[];
    const odd = (): Buffer => bytesOf(oddText(random).slice(0, 100_000));
    for (const key of [Buffer.concat([bytesOf(ROW_PREFIX), odd()]), random.pick(rows)['key']])
      await this.#call('KV/Put', { key, value: odd() }, /reserved for the v2 API/, member);
  }

  async setV2Auth(isEnabled: boolean): Promise<void> {
    await this.#v2(isEnabled ? 'PUT' : 'DELETE', 'auth/enable');
  }

  /** What the membership says of the mock peer. */
  async mockRecord(): Promise<{ attributes: string; peerUrls: string }> {
    const mock = (await this.#members()).find(({ ID }) => ID === String(this.#scene.mockId)) ?? {};
    return {
      attributes: JSON.stringify([mock['name'], mock['clientURLs']]),
      peerUrls: JSON.stringify(mock['peerURLs']),
    };
  }

  /** Removes the mock peer, whatever it has published. */
  async removeMock(): Promise<void> {
    await this.#call('Cluster/MemberRemove', { ID: String(this.#scene.mockId) }, /not found/);
  }

  async #restoreAuth(): Promise<void> {
    const { enabled } = await this.#call('Auth/AuthStatus', {});
    if (enabled !== this.#hasAuth)
      await this.#call(this.#hasAuth ? 'Auth/AuthEnable' : 'Auth/AuthDisable', {});
    await this.setV2Auth(this.#hasAuth);
    if (!this.#hasAuth) return;
    const login = async (name: string): Promise<string> => {
      const failed = /authentication (failed|is not enabled)|no password/;
      const { token } = await this.#call('Auth/Authenticate', { name, password }, failed);
      return typeof token === 'string' ? token : '';
    };
    this.#scene.tokens = { root: await login('root'), user: await login(user) };
  }

  async #members(): Promise<Fields[]> {
    return (await this.#call('Cluster/MemberList', { linearizable: true }))['members'] as Fields[];
  }

  #metadata(): Metadata {
    const metadata = new Metadata({ waitForReady: true });
    if (this.#token !== undefined) metadata.set('token', this.#token);
    return metadata;
  }

  /** Calls as root. An error that matches `harmless` gives an empty response. */
  async #call(
    method: string,
    request: Fields,
    harmless?: RegExp,
    member = this.#testbed.cluster.members[0] as MemberProcess,
  ): Promise<Fields> {
    const client = this.#testbed.cluster.client(member);
    const send = (name: string, fields: Fields): Promise<Fields> =>
      within(name, call(client, `/etcdserverpb.${name}`, fields, this.#metadata()));
    let last = '';
    return until(
      () => `${method} to succeed: ${last}`,
      async () => {
        this.#testbed.checkRunning();
        try {
          return await send(method, request);
        } catch (cause) {
          last = (cause as CallError).message;
          if (harmless?.test(last) === true) return {};
          if (!STALE_TOKEN.test(last) && !TEMPORARY.test(last))
            throw new TypeError(`the operator's ${method} failed: ${last}`, { cause });
        }
        if (!STALE_TOKEN.test(last)) return undefined;
        this.#token = undefined;
        const login = await send('Auth/Authenticate', ROOT).catch(() => undefined);
        this.#token = login?.['token'] as string | undefined;
        return undefined;
      },
    );
  }

  /** A rejection is harmless: the change has been made before, or a call has taken the name. */
  async #v2(method: string, path: string, body?: object): Promise<void> {
    const url = `http://${this.#testbed.cluster.members[0]?.endpoint}/v2/${path}`;
    const options = { method, headers: Object.fromEntries([V2_ROOT]), body: JSON.stringify(body) };
    let last = '';
    await until(
      () => `${method} ${url} to succeed: ${last}`,
      async () => {
        this.#testbed.checkRunning();
        const response = await within(path, fetch(url, options));
        last = await response.text();
        return response.status < 500;
      },
    );
  }
}

async function within<T>(name: string, work: Promise<T>, timeoutMs = TIMEOUT_MS): Promise<T> {
  const done = new AbortController();
  const late = sleep(timeoutMs, undefined, { signal: done.signal }).then(() => {
    throw new TypeError(`no response to ${name} within ${timeoutMs / 1000} s`);
  });
  return Promise.race([work, late]).finally(() => done.abort());
}
