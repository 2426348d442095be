import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY_BYTES, fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { differences, keysUnder } from '../../../../src/etcdutl/restore/differences.ts';
import { WriteBack } from '../../../../src/etcdutl/restore/write-back.ts';
import { KVService } from '../../../../src/pb/index.ts';
import type { Session } from '../../../../src/server/client/session.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { contentOf } from '../../../support/restored.ts';
import { written } from '../../../support/server/requests.ts';

describe('writing keys back', () => {
  it('RESCUE-I1: concurrent writes are kept, and all other keys are restored', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const call: Session['call'] = async ({ path, request, response }, fields) => {
      const sent = sim.unary(path, request, request.create(fields));
      await sim.until(() => sent.isOver);
      return response.decode(sent.response ?? assert.fail(sent.failure?.message));
    };
    for (const key of 'bcdef') await written(sim, key, 'old');
    await call(KVService.methods.DeleteRange, { key: fromLatin1('b'), rangeEnd: fromLatin1('d') });
    for (const key of 'adeg') await written(sim, key, 'bad');
    const at = (revision: number) =>
      keysUnder(EMPTY_BYTES, revision, (request) => call(KVService.methods.Range, request));
    async function* raced() {
      yield* differences(at(6), at(0));
      for (const key of 'ceg') await written(sim, key, 'theirs');
    }
    const fates: string[] = [];
    const report = (key: Uint8Array, fate: string) => fates.push(`${latin1(key)} ${fate}`);
    await new WriteBack(
      { call },
      { applies: true, deletesNew: true, outlivesLeases: false, report },
    ).run(raced());
    assert.equal(fates.join(), 'a delete,b recreate,c conflict,d revert,e conflict,g conflict');
    assert.equal(
      [...(await contentOf(sim.member.store))].join(' '),
      'b,old c,theirs d,old e,theirs f,old g,theirs',
    );
  });
});
