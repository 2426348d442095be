import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Call, RpcFailure, ServiceMethod, ServiceTable } from '../../../../src/grpc/index.ts';
import {
  AuthenticateRequest,
  AuthenticateResponse,
  KeyValue,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  ResponseHeader,
  WatchRequest,
  WatchResponse,
} from '../../../../src/pb/index.ts';
import { ClusterClient } from '../../../../src/server/client/cluster-client.ts';
import { EtcdRegistry } from '../../../../src/server/discovery/etcd-registry.ts';
import { realClock, realScheduler } from '../../../../src/server/platform/real-ports.ts';
import { RpcServer } from '../../../support/core/grpc/rpc-servers.ts';

/** The part of etcd that a registry needs: keys in memory, and one valid token at a time. */
class FakeEtcd {
  readonly pairs = new Map<string, { readonly value: Uint8Array; readonly created: number }>();
  revision = 1;
  logins = 0;
  /** The token that calls must have; undefined: authentication is off. */
  token: string | undefined;
  readonly #watchers: (() => void)[] = [];

  put(key: string, value: string): void {
    this.revision++;
    const created = this.pairs.get(key)?.created ?? this.revision;
    this.pairs.set(key, { value: Buffer.from(value), created });
    for (const notify of this.#watchers) notify();
  }

  get table(): ServiceTable {
    return new Map<string, ServiceMethod>([
      ['/etcdserverpb.KV/Range', this.#unary((request) => this.#range(request))],
      [
        '/etcdserverpb.KV/Put',
        this.#unary((request) => {
          const { key, value } = PutRequest.decode(request);
          this.put(text(key), text(value));
          return PutResponse.encode(PutResponse.create());
        }),
      ],
      ['/etcdserverpb.Auth/Authenticate', { kind: 'unary', handler: this.#authenticate }],
      ['/etcdserverpb.Watch/Watch', { kind: 'bidi', handler: this.#watch }],
    ]);
  }

  #unary(respond: (request: Uint8Array) => Uint8Array): ServiceMethod {
    return {
      kind: 'unary',
      handler: (call, request) => {
        const failure = this.#authFailure(call);
        if (failure === undefined) call.reply(respond(request));
        else call.fail(failure);
      },
    };
  }

  #authFailure(call: Call): RpcFailure | undefined {
    if (this.token === undefined || call.metadata('token') === this.token) return undefined;
    return { code: 'Unauthenticated', message: 'etcdserver: invalid auth token' };
  }

  #range(request: Uint8Array): Uint8Array {
    const { key, rangeEnd } = RangeRequest.decode(request);
    const isInside = (name: string): boolean =>
      rangeEnd.length === 0 ? name === text(key) : name >= text(key) && name < text(rangeEnd);
    const kvs = [...this.pairs]
      .filter(([name]) => isInside(name))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, { value, created }]) =>
        KeyValue.encode(
          KeyValue.create({ key: Buffer.from(name), value, createRevision: created }),
        ),
      );
    const header = ResponseHeader.create({ revision: this.revision });
    return RangeResponse.encode(RangeResponse.create({ header, kvs }));
  }

  readonly #authenticate: Extract<ServiceMethod, { kind: 'unary' }>['handler'] = (
    call,
    request,
  ) => {
    const { name, password } = AuthenticateRequest.decode(request);
    if (this.token === undefined) {
      const message = 'etcdserver: authentication is not enabled';
      call.fail({ code: 'FailedPrecondition', message });
    } else if (name !== 'root' || password !== 'secret') {
      const message = 'etcdserver: authentication failed, invalid user ID or password';
      call.fail({ code: 'InvalidArgument', message });
    } else {
      this.logins++;
      call.reply(AuthenticateResponse.encode(AuthenticateResponse.create({ token: this.token })));
    }
  };

  readonly #watch: Extract<ServiceMethod, { kind: 'bidi' }>['handler'] = (call) => {
    call.onMessage((message) => {
      const startRevision = WatchRequest.decode(message).createRequest?.startRevision ?? 0;
      call.send(WatchResponse.encode(WatchResponse.create({ created: true })));
      const notify = (): void => {
        if (this.revision < startRevision) return;
        call.send(WatchResponse.encode(WatchResponse.create({ events: [new Uint8Array(0)] })));
      };
      this.#watchers.push(notify);
      notify();
    });
  };
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

async function withRegistry(
  user: { name: string; password: string } | undefined,
  use: (registry: EtcdRegistry, etcd: FakeEtcd) => Promise<void>,
): Promise<void> {
  const etcd = new FakeEtcd();
  const server = await RpcServer.start(etcd.table);
  const client = new ClusterClient(
    { endpoints: [server.endpoint], dialTimeoutMs: 5000 },
    { clock: realClock, scheduler: realScheduler },
  );
  const registry = new EtcdRegistry(client, { token: 't/', requestTimeoutMs: 10_000, user });
  try {
    await use(registry, etcd);
  } finally {
    registry.close();
    await server.kill();
  }
}

describe('EtcdRegistry', () => {
  it("uses etcd's key layout, and lists members in registration order", async () => {
    await withRegistry(undefined, async (registry, etcd) => {
      assert.equal(await registry.size(), undefined);
      etcd.put('/_etcd/registry/t/_config/size', '3\n');
      assert.equal(await registry.size(), '3');
      const [first, second] = [
        { id: 'b', peers: 'b=http://10.0.0.2:2380' },
        { id: 'a', peers: 'a=http://10.0.0.1:2380' },
      ] as const;
      await registry.register(first);
      await registry.register(second);
      await registry.register(first);
      assert.ok(etcd.pairs.has('/_etcd/registry/t/members/b'));
      const { members, revision } = await registry.members();
      assert.deepEqual(members, [first, second]);
      assert.equal(revision, etcd.revision);
    });
  });

  it('change() resolves immediately for a past change, else waits for the next', async () => {
    await withRegistry(undefined, async (registry, etcd) => {
      await registry.change(0);
      let changed = false;
      const change = registry.change(1).then(() => {
        changed = true;
      });
      await registry.size();
      assert.equal(changed, false);
      etcd.put('/_etcd/registry/t/members/a', 'a=b');
      await change;
    });
  });

  it('authenticates once, and again after the token becomes invalid', async () => {
    await withRegistry({ name: 'root', password: 'secret' }, async (registry, etcd) => {
      etcd.token = 'one';
      await registry.size();
      await registry.size();
      assert.equal(etcd.logins, 1);
      etcd.token = 'two';
      await assert.rejects(registry.size(), { code: 'Unauthenticated' });
      await registry.size();
      assert.equal(etcd.logins, 2);
    });
  });

  it('a wrong password -> DISCOVERY_LOGIN, but only if auth is enabled', async () => {
    await withRegistry({ name: 'root', password: 'x' }, async (registry, etcd) => {
      await registry.size();
      etcd.token = 'one';
      await assert.rejects(registry.size(), { code: 'Unauthenticated' });
      await assert.rejects(registry.size(), { code: 'DISCOVERY_LOGIN' });
    });
  });
});
