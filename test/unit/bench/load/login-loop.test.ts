import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { ConnectionGroup } from '../../../../bench/load/connection-group.ts';
import { Latencies } from '../../../../bench/load/latencies.ts';
import { logInAndPut } from '../../../../bench/load/login-loop.ts';
import { RequestSet } from '../../../../bench/load/request-set.ts';
import { KeySpace } from '../../../../bench/workloads/key-space.ts';
import { putRequests } from '../../../../bench/workloads/requests.ts';
import type { ServiceTable } from '../../../../src/grpc/index.ts';
import {
  AuthenticateRequest,
  AuthenticateResponse,
  AuthService,
  KVService,
  PutResponse,
  ResponseHeader,
} from '../../../../src/pb/index.ts';
import { SMALL_LOAD } from '../../../support/bench/small-load.ts';
import { serveStore } from '../../../support/bench/small-store.ts';

const ACCOUNT = { name: 'ann', password: 'secret' };
const CLIENTS = 20;

/** Gives each client a token, and takes a put for each of them. */
function usersStore(open: Set<string>): ServiceTable {
  let tokens = 0;
  return new Map([
    [
      AuthService.methods.Authenticate.path,
      {
        kind: 'unary',
        handler: (call, bytes) => {
          assert.deepEqual({ ...AuthenticateRequest.decode(bytes) }, ACCOUNT);
          assert.equal(call.metadata('token'), undefined);
          const token = `token ${tokens++}`;
          open.add(token);
          call.reply(AuthenticateResponse.encode(AuthenticateResponse.create({ token })));
        },
      },
    ],
    [
      KVService.methods.Put.path,
      {
        kind: 'unary',
        handler: (call) => {
          const isKnown = open.delete(call.metadata('token') ?? '');
          const header = ResponseHeader.create({ revision: 2 });
          if (isKnown) call.reply(PutResponse.encode(PutResponse.create({ header })));
          else call.fail({ code: 'Unauthenticated', message: 'who is it?' });
        },
      },
    ],
  ]);
}

async function run(table: ServiceTable, latencies: Latencies): Promise<void> {
  const server = await serveStore({ table });
  const group = new ConnectionGroup(server.endpoints, CLIENTS);
  const puts = new RequestSet(CLIENTS, putRequests(new KeySpace(SMALL_LOAD)));
  try {
    await logInAndPut(group, { account: ACCOUNT, puts }, latencies);
  } finally {
    group.close();
    await server.dispose();
  }
}

describe('logInAndPut', () => {
  it('each client authenticates, and sends a put with its own token', async () => {
    const open = new Set<string>();
    const latencies = new Latencies(CLIENTS);
    await run(usersStore(open), latencies);
    assert.equal(latencies.count, CLIENTS);
    assert.equal(open.size, 0);
  });

  it('fails with BENCH_STATUS if a put is rejected', async () => {
    const open = new Set<string>();
    open.add = () => open;
    await assert.rejects(
      run(usersStore(open), new Latencies(CLIENTS)),
      (error) => error instanceof BenchError && error.code === 'BENCH_STATUS',
    );
  });
});
