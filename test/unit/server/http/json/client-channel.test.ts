import assert from 'node:assert/strict';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { describe, it, mock } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { HttpChannel } from '../../../../../src/server/http/json/client-channel.ts';

describe('the HTTP channel of a JSON call', () => {
  it('a client that reads at once -> the response continues only in the next turn', async () => {
    const request = new IncomingMessage(new Socket());
    const response = new ServerResponse(request);
    const drained = mock.fn();
    const unused = () => assert.fail('nothing is sent or closed');
    new HttpChannel(request, response).attach({
      drained,
      take: unused,
      end: unused,
      closed: unused,
    });
    response.emit('drain');
    assert.equal(drained.mock.callCount(), 0);
    await nextTurn();
    assert.equal(drained.mock.callCount(), 1);
  });
});
