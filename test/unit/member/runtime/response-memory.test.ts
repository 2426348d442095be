import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { BACKLOG_BYTES } from '../../../../src/base/spool.ts';
import {
  FULL_WAIT_MS_MAX,
  POLL_MS,
  ResponseMemory,
  WRITE_WAIT_MS_MAX,
} from '../../../../src/member/runtime/response-memory.ts';
import { FakeSpoolFile } from '../../../support/fakes/fake-spool.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';

/** Full buffers of 100 bytes. A response that passes is added to them. */
function setUp() {
  const time = new ManualTime();
  const buffers = { bytes: 100, bytesMax: 100 };
  const file = new FakeSpoolFile(Infinity);
  const files = { bytes: 7, create: () => file, closeAll: () => undefined };
  const ports = { clock: time, scheduler: time, buffers, files };
  const memory = new ResponseMemory({ ranges: 140, clientBuffers: 100 }, ports);
  const passed: string[] = [];
  const wait = (name: string, bytes: number, isAbandoned = () => false) =>
    void memory.wait(bytes, isAbandoned).then(() => {
      passed.push(name);
      if (!isAbandoned()) buffers.bytes += bytes;
    });
  const pass = async (ms: number) => {
    for (let left = ms; left > 0; left -= POLL_MS) {
      time.advance(POLL_MS);
      await nextTurn();
    }
    return passed.splice(0);
  };
  return { time, buffers, file, memory, wait, pass };
}

describe('FLOW-I1: responses that wait', () => {
  it('admits responses in order while the buffers have capacity', async () => {
    const { time, buffers, memory, wait, pass } = setUp();
    for (const name of ['a', 'b', 'c']) wait(name, 30);
    assert.deepEqual(await pass(100), []);
    buffers.bytes = 50;
    assert.equal(memory.hasRoomFor(30), false, 'a new response must not overtake');
    assert.deepEqual(await pass(100), ['a', 'b']);
    buffers.bytes = 0;
    assert.deepEqual(await pass(100), ['c']);
    assert.deepEqual([memory.hasRoomFor(30), time.timers], [true, 0]);
  });

  it('small responses overtake a large one while they fit into the headroom', async () => {
    const { buffers, memory, wait, pass } = setUp();
    buffers.bytes = 500;
    assert.equal(memory.hasRoomFor(10), true);
    wait('list', 30);
    for (const name of ['a', 'b', 'c']) wait(name, 10);
    assert.deepEqual(await pass(100), ['a', 'b']);
    assert.equal(memory.hasRoomFor(10), false);
    buffers.bytes -= 10;
    assert.deepEqual(await pass(100), ['c']);
  });

  it('watch backlogs keep their memory until the buffers are half full', () => {
    const { buffers, memory } = setUp();
    for (const [bytes, limit] of [
      [0, 25],
      [50, 25],
      [65, 10],
      [75, 0],
    ] as const) {
      buffers.bytes = bytes;
      const hasRoom = [limit - 1, limit].map((held) => {
        memory.backlogs.bytes = held;
        return memory.backlogs.hasRoom;
      });
      assert.deepEqual(hasRoom, [true, false], `${bytes} bytes in the buffers`);
    }
  });

  it('releases an abandoned response even if the buffers are full', async () => {
    const { wait, pass } = setUp();
    wait('a', 30);
    wait('gone', 30, () => true);
    assert.deepEqual(await pass(100), ['gone']);
  });

  it('raises the limit after FULL_WAIT_MS_MAX, and lowers it as slow clients read', async () => {
    const { buffers, memory, wait, pass } = setUp();
    buffers.bytes = 500;
    for (const name of ['a', 'b']) wait(name, 30);
    assert.deepEqual(await pass(FULL_WAIT_MS_MAX - 100), []);
    assert.deepEqual(await pass(200), ['a']);
    buffers.bytes = 500;
    assert.deepEqual(await pass(100), ['b'], 'fast readers no longer wait for the slow one');
    buffers.bytes = 10;
    assert.equal(memory.hasRoomFor(30), true);
    buffers.bytes = 100;
    assert.equal(memory.hasRoomFor(30), false);
  });
});

describe('the account of response memory', () => {
  it('a resize divides the share of ranges between pages and lists', () => {
    const { memory } = setUp();
    assert.deepEqual([memory.pages.bytesMax, memory.lists.bytesMax], [35, 105]);
    memory.resize({ ranges: 40, clientBuffers: 100 });
    assert.deepEqual([memory.pages.bytesMax, memory.lists.bytesMax], [10, 30]);
  });

  it('reports what each consumer holds', () => {
    const { memory } = setUp();
    for (const budget of [memory.pages, memory.lists])
      budget.hold(budget.enter() ?? assert.fail(), 3);
    const { bytes } = memory.backlogs.hold(new Uint8Array(10));
    assert.deepEqual(memory.usedBytes, {
      ranges: 6,
      clientBuffers: 100,
      watchBacklogs: bytes,
      files: 7,
    });
  });
});

describe('FLOW-I7: spools', () => {
  it('a response stays in memory if it needs at most half of the free memory', () => {
    const { memory, buffers } = setUp();
    const kept = () => [10, 20, 21].map((bytes) => memory.spool().keepsInMemory(bytes));
    assert.deepEqual(kept(), [true, true, false]);
    memory.resize({ ranges: 120, clientBuffers: 480 });
    assert.deepEqual([kept(), buffers.bytesMax], [[true, false, false], 480]);
  });

  it('a write waits for the spool backlog, for at most WRITE_WAIT_MS_MAX', async () => {
    const { time, file, memory } = setUp();
    const fill = () => {
      memory.spool(true).add([new Uint8Array(BACKLOG_BYTES + 1)]);
      return memory.untilWritable() ?? assert.fail('no backlog');
    };
    await fill();
    assert.deepEqual(
      [file.bytes.length, memory.untilWritable(), time.timers],
      [BACKLOG_BYTES + 1, undefined, 0],
    );
    file.write = () => new Promise(() => undefined);
    memory.spool().add([new Uint8Array(BACKLOG_BYTES + 1)]);
    assert.equal(memory.untilWritable(), undefined, 'a read delays no write');
    const waiting = fill();
    time.advance(WRITE_WAIT_MS_MAX);
    await waiting;
  });
});
