/** Sends single requests to chosen members, without waiting for earlier responses. */
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { MemberUpdateRequest, PutRequest } from '../../../src/pb/index.ts';
import type { Request } from '../check/history.ts';
import { oneKey } from '../check/span.ts';
import { SimClient } from '../clients/sim-client.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { ClientConnection } from '../network/client-connection.ts';

export class FailoverClient extends SimClient {
  send(to: SimMachine, request: Request = this.#drawRequest()): void {
    const { random, recorder } = this.ports;
    const hasThreads = to.member !== undefined && to.process.threads !== undefined;
    if (request.kind !== 'put' || !hasThreads || random.chance(250))
      return this.perform(request, () => undefined, this.#connect(to));
    // Threads bundle only puts without `prevKv`, which the history needs to record an outcome.
    recorder.unknown(recorder.call(this.number, request), 'bundled');
    const put = PutRequest.create({
      key: fromLatin1(request.key),
      value: fromLatin1(request.value),
    });
    const call = { path: '/etcdserverpb.KV/Put', bytes: PutRequest.encode(put) };
    this.call(call, () => undefined, this.#connect(to));
  }

  put(to: SimMachine): void {
    this.send(to, this.#drawPut());
  }

  /** Grants a lease of the minimum TTL, which nobody renews. */
  grant(to: SimMachine): void {
    this.send(to, { kind: 'grant', lease: this.ports.state.freshLease(), ttlSeconds: 1 });
  }

  /** A membership change that needs no further machine. */
  updateMember(to: SimMachine): void {
    const bytes = MemberUpdateRequest.encode({
      ID: to.member?.raft.id ?? 0n,
      peerURLs: [to.peerUrl],
    });
    const path = '/etcdserverpb.Cluster/MemberUpdate';
    this.call({ path, bytes }, () => undefined, this.#connect(to));
  }

  protected act(): void {
    // The rounds decide when to send.
  }

  #connect({ host }: SimMachine): ClientConnection {
    return new ClientConnection(this.ports.network, this.host, host);
  }

  #drawPut(): Request & { kind: 'put' } {
    const { random, state } = this.ports;
    return { kind: 'put', key: random.pick(state.keys), value: state.freshValue(), lease: 0n };
  }

  #drawRequest(): Request {
    const put = this.#drawPut();
    const span = oneKey(put.key);
    if (this.ports.random.chance(650)) return put;
    return this.ports.random.pick<Request>([
      { kind: 'txn', compares: [], success: [put], failure: [] },
      { kind: 'delete', span },
      { kind: 'range', span, revision: 0, isSerializable: false },
    ]);
  }
}
