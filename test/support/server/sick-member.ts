/** A simulated cluster in which a member falls sick, and the calls of its Go clients. */
import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { type MessageCodec, PutRequest, RangeRequest } from '../../../src/pb/index.ts';
import { SimCluster } from '../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../sim/cluster/sim-machine.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../sim/sim-member.ts';
import { FakeUnaryCall } from './fake-calls.ts';

export const GO = { 'client-api-version': '3.7' };
export const REDIRECTED = { code: 'Unavailable', message: 'there is no connection available' };
export const key = utf8Bytes('k');

export function unary<T>(
  at: SimMachine,
  path: string,
  [codec, fields]: [MessageCodec<T>, Partial<T>],
  headers: Record<string, string> = GO,
) {
  const method = at.process.services.get(path);
  assert.ok(method?.kind === 'unary');
  const call = new FakeUnaryCall(headers);
  method.handler(call, codec.encode(codec.create(fields)));
  return call;
}

export const put = (at: SimMachine, value: string, headers?: Record<string, string>) =>
  unary(at, '/etcdserverpb.KV/Put', [PutRequest, { key, value: utf8Bytes(value) }], headers);
export const get = (at: SimMachine, serializable = false) =>
  unary(at, '/etcdserverpb.KV/Range', [RangeRequest, { key, serializable }]);
export const causeOf = ({ process }: SimMachine) => process.member.redirection.cause;

export async function start(options = {}, { founders = 3, threads = 0 } = {}) {
  const sim = new SimCluster(
    new SeededRandom(1),
    { founders, threads, members: { ...OPTIONS_DEFAULT, ...options } },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), 20_000, 'a cluster');
  const leader = defined(sim.leaders[0], 'a member leads');
  const [sick, other] = sim.machines.filter((machine) => machine !== leader) as [
    SimMachine,
    SimMachine,
  ];
  const write = async (value: string): Promise<void> => {
    const call = put(leader, value);
    await sim.run(() => call.response !== undefined, 5000, 'a put');
  };
  await write('first');
  await sim.pass(1000);
  const link = (a: SimMachine, b: SimMachine, isCut: boolean): void => {
    for (const [from, to] of [
      [a.host, b.host],
      [b.host, a.host],
    ] as const) {
      if (isCut) sim.network.cut(from, to, 'silent');
      else sim.network.heal(from, to);
    }
  };
  const isolate = (machine: SimMachine, isCut = true): void => {
    for (const peer of sim.machines) if (peer !== machine) link(machine, peer, isCut);
  };
  const redirects = (machine: SimMachine) =>
    sim.run(() => causeOf(machine) !== undefined, 1200, 'redirection');
  return { sim, leader, sick, other, write, link, isolate, redirects };
}
