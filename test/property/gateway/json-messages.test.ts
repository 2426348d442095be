/** Property tests of the protobuf-JSON round trip, and of parsing JSON in arbitrary chunks. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { SERVICES } from '../../../src/pb/index.ts';
import { JsonError } from '../../../src/server/http/json/json-error.ts';
import { jsonFromMessage } from '../../../src/server/http/json/json-from-message.ts';
import { messageFromJson } from '../../../src/server/http/json/message-from-json.ts';
import { ValueSplitter } from '../../../src/server/http/json/value-splitter.ts';
import { arbitraryMessage } from '../../support/core/pb/arbitrary-message.ts';

const SEED = Number(process.env['SEED'] ?? 20261219);
const VALUE_BYTES_MAX = 1 << 20;

const CODECS = [
  ...new Set(
    SERVICES.flatMap(({ methods }) => Object.values(methods)).flatMap((method) => [
      method.request,
      method.response,
    ]),
  ),
];

/** The values that a splitter finds in `chunks`, followed by its error, if any. */
function valuesIn(chunks: readonly Uint8Array[]): (string | Error)[] {
  const splitter = new ValueSplitter({ valueBytesMax: VALUE_BYTES_MAX });
  const found: (string | Error)[] = [];
  const takeAll = (next: () => Uint8Array | undefined): void => {
    for (let value = next(); value !== undefined; value = next()) {
      found.push(Buffer.from(value).toString());
    }
  };
  try {
    for (const chunk of chunks) {
      splitter.push(chunk);
      takeAll(() => splitter.next());
    }
    takeAll(() => splitter.end());
  } catch (error) {
    assert.ok(error instanceof JsonError, String(error));
    found.push(error);
  }
  return found;
}

function splitAt(bytes: Uint8Array, offsets: readonly number[]): Uint8Array[] {
  const ends = [...offsets.map((offset) => offset % (bytes.length + 1)), bytes.length];
  return ends.sort((a, b) => a - b).map((end, at) => bytes.subarray(ends[at - 1] ?? 0, end));
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** JSON with one character inserted, deleted or replaced. */
const nearlyJson = fc
  .tuple(
    fc.json(),
    fc.nat(),
    fc.constantFrom('', '"', '{', ']', ',', ':', '\\', '-', '.', 'e', '0'),
  )
  .chain(([text, at, more]) =>
    fc.boolean().map((replaces) => {
      const offset = at % (text.length + 1);
      return text.slice(0, offset) + more + text.slice(offset + (replaces ? 1 : 0));
    }),
  );

describe(`JSON of the gateway (SEED=${SEED})`, () => {
  for (const codec of CODECS) {
    it(`GATEWAY-I6: ${codec.typeName}: message -> JSON -> the same bytes`, async () => {
      await fc.assert(
        fc.property(arbitraryMessage(codec), ({ message }) => {
          const bytes = codec.encode(message);
          const json = [...jsonFromMessage(codec, bytes)].join('');
          assert.ok(isJson(json), json);
          assert.deepEqual(messageFromJson(codec, utf8Bytes(json)), bytes);
        }),
        { seed: SEED, numRuns: 25 },
      );
    });
  }

  it('GATEWAY-I7: accepts exactly what JSON.parse accepts, however the input is chunked', async () => {
    let rejected = 0;
    await fc.assert(
      fc.property(fc.oneof(fc.json(), nearlyJson), fc.array(fc.nat()), (text, offsets) => {
        const bytes = utf8Bytes(text);
        const found = valuesIn(splitAt(bytes, offsets));
        assert.deepEqual(found, valuesIn([bytes]));
        const isOne = found.length === 1 && typeof found[0] === 'string';
        assert.equal(isOne, isJson(text), text);
        if (!isOne) rejected++;
      }),
      { seed: SEED, numRuns: 5000 },
    );
    assert.ok(rejected > 500, `${rejected} inputs were invalid JSON`);
  });
});
