import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { decodeStatusMessage, encodeStatusMessage } from '../../../src/grpc/status-message.ts';

const SEED = Number(process.env['SEED'] ?? 20261120);

test('encodeStatusMessage: any text round-trips, and is encoded as printable ASCII', async () => {
  const text = fc.string({ unit: 'grapheme', maxLength: 40 });
  const check = fc.property(text, (message) => {
    const encoded = encodeStatusMessage(message);
    assert.match(encoded, /^[ -~]*$/);
    assert.equal(decodeURIComponent(encoded), message);
    assert.equal(decodeStatusMessage(encoded), message);
  });
  await fc.assert(check, { seed: SEED, numRuns: 500 });
});
