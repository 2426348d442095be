import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import {
  arranged as arrangedInSteps,
  requestForMembers,
} from '../../../../src/features/activity/client-rows.ts';
import { ClientRow, ListClientsRequest } from '../../../../src/pb/index.ts';

const row = (address: string, callsPerMinute: number, periodMs = 60_000) =>
  ClientRow.create({ address, callsPerMinute, periodMs, method: 'Range' });
const arranged = (...given: Parameters<typeof arrangedInSteps>) =>
  runSteps(arrangedInSteps(...given));
const byHost = ListClientsRequest.create({ group: 'host', limit: 1 });

it('a host that is second at every member can be the first in total', () => {
  const members = ['a', 'b'].map((host) => [row(`${host}:1`, 10), row('both:1', 8)]);
  const listed = members.flatMap((rows) => arranged(rows, requestForMembers(byHost)).rows);
  const { rows, more } = arranged(listed, byHost);
  assert.deepEqual(
    [rows.map((one) => [one.address, one.callsPerMinute]), more],
    [[['both', 16]], true],
  );
});

it('a client that has just connected again keeps its rate', () => {
  const { rows } = arranged([row('a', 500), row('a:1', 600, 10_000)], byHost);
  assert.equal(rows[0]?.callsPerMinute, 600);
});

it('a sum of rates stays within the range of a counter', () => {
  const sumOf = (rate: number) =>
    arranged([row('a:1', rate), row('a:2', rate)], byHost).rows[0]?.callsPerMinute;
  assert.equal(sumOf(Number.MAX_SAFE_INTEGER), Number.MAX_SAFE_INTEGER);
  assert.equal(sumOf(-Number.MAX_SAFE_INTEGER), 0);
});

it('many quiet connections -> their rates are summed up in steps, and rounded once', () => {
  const rows = Array.from({ length: 10_000 }, (_, at) => row(`a:${at}`, 1.25));
  assert.ok([...arrangedInSteps(rows, byHost)].length >= 10);
  const [sum] = arranged(rows, byHost).rows;
  assert.deepEqual([sum?.callsPerMinute, sum?.method], [12_500, 'Range']);
  assert.equal(arranged(rows, ListClientsRequest.create({})).rows[0]?.callsPerMinute, 2);
});
