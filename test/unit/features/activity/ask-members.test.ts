import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AskMembers, type AskMembersPorts } from '../../../../src/features/activity/ask-members.ts';
import { ListClientsResponse } from '../../../../src/pb/index.ts';
import { decodeResponse } from '../../../../src/server/peer/rpc/extension-rpc-client.ts';

describe('AskMembers', () => {
  it('lists a member whose response is invalid as not asked, and returns the others', async () => {
    const valid = ListClientsResponse.encode(ListClientsResponse.create({ more: true }));
    const members = ['a', 'b', 'c'].map((name, at) => ({ id: BigInt(at), name }));
    const asking = new AskMembers(
      { clients: { timeoutMs: 1, serve: async () => valid } },
      {
        member: { cluster: { members, localId: 0n } } as unknown as AskMembersPorts['member'],
        ask: async ({ name }) => (name === 'b' ? Uint8Array.of(0x0a, 5) : valid),
        newTicket: () => Uint8Array.of(1),
      },
    );
    const found = await asking.askAll(
      'clients',
      new Uint8Array(0),
      (body, from) => decodeResponse(from, ListClientsResponse, body).more,
    );
    assert.deepEqual(found.responses, [true, true]);
    assert.deepEqual(
      found.notAsked.map(({ name }) => name),
      ['b'],
    );
    assert.match(found.notAsked[0]?.reason ?? '', /^b: invalid response: /);
  });
});
