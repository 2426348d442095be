import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import {
  CLOSED_CLIENTS_MAX,
  ConnectionTable,
} from '../../../../src/server/net/connection-table.ts';

function tableOf() {
  const time = { nowMs: 0, tick: undefined as (() => void) | undefined };
  const table = new ConnectionTable({
    clock: { monotonicMs: () => time.nowMs },
    scheduler: {
      every: (_ms, tick) => {
        time.tick = tick;
        return { cancel: () => (time.tick = undefined) };
      },
    },
  });
  const connect = (agent = 'agent') => {
    const socket = new EventEmitter();
    const { meter } = table.add(socket as never, {
      peer: '10.0.0.1:5',
      clientCommonName: undefined,
      isTls: false,
    });
    const call = (method = 'Range'): void =>
      meter?.started(`/KV/${method}`, { metadata: () => agent });
    return { call, close: () => socket.emit('close') };
  };
  const passSeconds = (seconds: number, each = (): void => undefined): void => {
    for (let at = 0; at < seconds; at++) {
      each();
      time.nowMs += 1000;
      if (time.nowMs % 10_000 === 0) time.tick?.();
    }
  };
  return { table, time, connect, passSeconds };
}

describe('the table of connections', () => {
  it('rates and the method are those of the last minute', () => {
    const { table, connect, passSeconds } = tableOf();
    const { call } = connect();
    const row = () =>
      runSteps(table.rows()).map(({ callsPerMinute, method }) => [callsPerMinute, method]);
    passSeconds(25, () => [call(), call(), call('Put')]);
    assert.deepEqual(row(), [[180, 'Range']]);
    passSeconds(70, () => call('Put'));
    assert.deepEqual(row(), [[60, 'Put']]);
  });

  it('a rate is not rounded, which would double the sum for quiet connections', () => {
    const { table, connect, passSeconds } = tableOf();
    const { call } = connect();
    passSeconds(64, () => undefined);
    call();
    assert.equal(runSteps(table.rows())[0]?.callsPerMinute, 60 / 50);
  });

  it('ACTIVITY-I2: a churn of clients has bounded rows, which go after a minute, and so does the timer', () => {
    const { table, time, connect, passSeconds } = tableOf();
    connect();
    assert.equal(time.tick, undefined);
    for (let at = 0; at < 5000; at++) {
      const { call, close } = connect(`${at}`.padEnd(10_000, 'x'));
      call();
      close();
      call();
    }
    const closed = runSteps(table.rows()).filter(({ id }) => id === '');
    assert.equal(closed.length, CLOSED_CLIENTS_MAX + 1);
    assert.equal(
      closed.reduce((sum, row) => sum + row.closedConnections, 0),
      5000,
    );
    assert.equal(Math.max(...closed.map(({ agent }) => agent.length)), 128);
    passSeconds(60);
    assert.deepEqual([runSteps(table.rows()).length, time.tick], [1, undefined]);
  });
});
