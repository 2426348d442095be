import assert from 'node:assert/strict';
import { it } from 'node:test';
import { arranged, requestForMembers } from '../../../../src/features/activity/client-rows.ts';
import { ClientRow, ListClientsRequest } from '../../../../src/pb/index.ts';

const row = (address: string, callsPerMinute: number, periodMs = 60_000) =>
  ClientRow.create({ address, callsPerMinute, periodMs, method: 'Range' });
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
