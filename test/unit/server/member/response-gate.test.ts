import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { BACKLOG_BYTES } from '../../../../src/base/spool.ts';
import {
  BACKLOG_WAIT_MS_MAX,
  GATE_POLL_MS,
  GATE_WAIT_MS_MAX,
  ResponseGate,
} from '../../../../src/server/member/response-gate.ts';
import { FakeSpoolFile } from '../../../support/fake-spool.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';

/** Full buffers of 100 bytes. A response that passes is added to them. */
function setUp() {
  const time = new ManualTime();
  const buffers = { bytes: 100, bytesMax: 100 };
  const gate = new ResponseGate(buffers, { clock: time, scheduler: time });
  const passed: string[] = [];
  const wait = (name: string, bytes: number, isAbandoned = () => false) =>
    void gate.wait(bytes, isAbandoned).then(() => {
      passed.push(name);
      if (!isAbandoned()) buffers.bytes += bytes;
    });
  const pass = async (ms: number) => {
    for (let left = ms; left > 0; left -= GATE_POLL_MS) {
      time.advance(GATE_POLL_MS);
      await nextTurn();
    }
    return passed.splice(0);
  };
  return { time, buffers, gate, wait, pass };
}

describe('FLOW-I1: the response gate', () => {
  it('admits responses in order while the buffers have capacity', async () => {
    const { time, buffers, gate, wait, pass } = setUp();
    for (const name of ['a', 'b', 'c']) wait(name, 30);
    assert.deepEqual(await pass(100), []);
    buffers.bytes = 50;
    assert.equal(gate.hasRoomFor(30), false, 'a new response must not overtake');
    assert.deepEqual(await pass(100), ['a', 'b']);
    buffers.bytes = 0;
    assert.deepEqual(await pass(100), ['c']);
    assert.deepEqual([gate.hasRoomFor(30), time.timers], [true, 0]);
  });

  it('small responses overtake a large one while they fit into the headroom', async () => {
    const { buffers, gate, wait, pass } = setUp();
    buffers.bytes = 500;
    assert.equal(gate.hasRoomFor(10), true);
    wait('list', 30);
    for (const name of ['a', 'b', 'c']) wait(name, 10);
    assert.deepEqual(await pass(100), ['a', 'b']);
    assert.equal(gate.hasRoomFor(10), false);
    buffers.bytes -= 10;
    assert.deepEqual(await pass(100), ['c']);
  });

  it('watch backlogs keep their memory until the buffers are half full', () => {
    const { buffers, gate } = setUp();
    const limits = [0, 50, 65, 75].map((bytes) => {
      buffers.bytes = bytes;
      return gate.backlogBytesMax;
    });
    assert.deepEqual(limits, [25, 25, 10, 0]);
  });

  it('releases an abandoned response even if the buffers are full', async () => {
    const { wait, pass } = setUp();
    wait('a', 30);
    wait('gone', 30, () => true);
    assert.deepEqual(await pass(100), ['gone']);
  });

  it('raises the limit after GATE_WAIT_MS_MAX, and lowers it as slow clients read', async () => {
    const { buffers, gate, wait, pass } = setUp();
    buffers.bytes = 500;
    for (const name of ['a', 'b']) wait(name, 30);
    assert.deepEqual(await pass(GATE_WAIT_MS_MAX - 100), []);
    assert.deepEqual(await pass(200), ['a']);
    buffers.bytes = 500;
    assert.deepEqual(await pass(100), ['b'], 'fast readers no longer wait for the slow one');
    buffers.bytes = 10;
    assert.equal(gate.hasRoomFor(30), true);
    buffers.bytes = 100;
    assert.equal(gate.hasRoomFor(30), false);
  });
});

describe('FLOW-I7: the spools of the response gate', () => {
  function withSpools() {
    const { time, buffers } = setUp();
    const file = new FakeSpoolFile(Infinity);
    const files = { bytes: 0, create: () => file, closeAll: () => undefined };
    const ports = { clock: time, scheduler: time };
    const gate = new ResponseGate(buffers, ports, { memoryBytesMax: 140, files });
    return { time, buffers, file, gate };
  }

  it('a response stays in memory if it needs at most half of the free memory', () => {
    const { gate, buffers } = withSpools();
    const kept = () => [10, 20, 21].map((bytes) => gate.spool?.().keepsInMemory(bytes));
    assert.deepEqual(kept(), [true, true, false]);
    gate.resize({ ranges: 120, clientBuffers: 480 });
    assert.deepEqual([kept(), buffers.bytesMax], [[true, false, false], 480]);
  });

  it('a write waits for the spool backlog, for at most BACKLOG_WAIT_MS_MAX', async () => {
    const { time, file, gate } = withSpools();
    const fill = () => {
      gate.spool?.(true).add([new Uint8Array(BACKLOG_BYTES + 1)]);
      return gate.spoolBacklog() ?? assert.fail('no backlog');
    };
    await fill();
    assert.deepEqual(
      [file.bytes.length, gate.spoolBacklog(), time.timers],
      [BACKLOG_BYTES + 1, undefined, 0],
    );
    file.write = () => new Promise(() => undefined);
    gate.spool?.().add([new Uint8Array(BACKLOG_BYTES + 1)]);
    assert.equal(gate.spoolBacklog(), undefined, 'a read delays no write');
    const waiting = fill();
    time.advance(BACKLOG_WAIT_MS_MAX);
    await waiting;
  });
});
