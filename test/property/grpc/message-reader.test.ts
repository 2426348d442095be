/** A body yields the same messages however it is split, and whenever it is read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { concatBytes } from '../../../src/base/bytes.ts';
import { framedMessage } from '../../../src/grpc/message-prefix.ts';
import { MessageReader } from '../../../src/grpc/message-reader.ts';

const SEED = Number(process.env['SEED'] ?? 20261120);
const MESSAGE_BYTES_MAX = 300;

const message = fc.uint8Array({ maxLength: MESSAGE_BYTES_MAX });
const messages = fc.array(fc.record({ flag: fc.constantFrom(0 as const, 1 as const), message }), {
  maxLength: 12,
});
/** Chunk sizes, and whether messages are read after each chunk. */
const chunks = fc.array(
  fc.record({ size: fc.oneof(fc.nat(7), fc.nat(400)), isRead: fc.boolean() }),
  { maxLength: 60 },
);

test('MessageReader: any split of the bytes -> the same messages (GRPC-I6)', async () => {
  const check = fc.property(messages, chunks, fc.nat(20), (sent, cuts, tail) => {
    const all = concatBytes(sent.map((one) => framedMessage(one.flag, one.message)));
    const cut = Math.max(0, all.length - tail);
    const whole = wholeWithin(sent, cut);
    const reader = new MessageReader(MESSAGE_BYTES_MAX);
    const got: typeof sent = [];
    let announced = 0;
    const readAll = (): void => {
      while (reader.read()) {
        got.push({ flag: reader.flag as 0 | 1, message: Uint8Array.from(reader.message) });
        announced = 0;
      }
      reader.releaseInput();
      reader.checkInvariants();
      const missing = reader.takeMissing();
      assert.ok(missing === 0 || announced === 0, 'reported once');
      announced += missing;
    };
    let at = 0;
    for (const { size, isRead } of cuts) {
      const end = Math.min(cut, at + size);
      // The chunk is overwritten after `releaseInput`, so the reader must not keep a view of it.
      const chunk = all.slice(at, end);
      if (chunk.length > 0) reader.push(chunk);
      at = end;
      if (isRead) readAll();
      else reader.releaseInput();
      chunk.fill(0xff);
    }
    if (at < cut) reader.push(all.subarray(at, cut));
    readAll();
    assert.deepEqual(
      got,
      sent.slice(0, whole.count).map((one) => ({ ...one })),
    );
    assert.equal(reader.isInMessage, cut - whole.bytes >= 5);
  });
  await fc.assert(check, { seed: SEED, numRuns: 300 });
});

/** The number and total size of the complete messages in the first `cut` bytes. */
function wholeWithin(
  sent: readonly { readonly message: Uint8Array }[],
  cut: number,
): { count: number; bytes: number } {
  let bytes = 0;
  let count = 0;
  for (const one of sent) {
    if (bytes + 5 + one.message.length > cut) break;
    bytes += 5 + one.message.length;
    count++;
  }
  return { count, bytes };
}
