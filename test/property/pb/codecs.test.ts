/** Every generated codec against protobufjs, which reads the same .proto files by reflection. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { arbitraryMessage, CODECS } from '../../support/core/pb/arbitrary-message.ts';
import { loadOracle } from '../../support/core/pb/oracle.ts';

const SEED = Number(process.env['SEED'] ?? 20261120);
const oracle = loadOracle();

describe(`codecs against protobufjs (SEED=${SEED})`, () => {
  it('protobufjs and the generated codecs have the same message types', () => {
    assert.deepEqual(
      CODECS.map((codec) => codec.typeName).toSorted(),
      oracle.messageNames().toSorted(),
    );
  });

  for (const codec of CODECS) {
    it(`${codec.typeName}: random values round-trip, and match protobufjs (PB-I1)`, async () => {
      const type = oracle.messageType(codec.typeName);
      await fc.assert(
        fc.property(arbitraryMessage(codec), ({ message, oracleObject }) => {
          const bytes = codec.encode(message);
          assert.deepEqual(bytes, oracle.encode(type, oracleObject));
          assert.deepEqual(codec.decode(bytes), message);
          assert.deepEqual(codec.encode(codec.decode(bytes)), bytes);
        }),
        { seed: SEED, numRuns: 25 },
      );
    });
  }
});
