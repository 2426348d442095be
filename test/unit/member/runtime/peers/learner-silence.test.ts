import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FileError } from '../../../../../src/base/ports/file-system.ts';
import {
  FIRST_NO_SPACE_SILENCE_MS,
  HUNG_MS,
  LearnerSilence,
} from '../../../../../src/member/runtime/peers/learner-silence.ts';
import { MemberAddRequest } from '../../../../../src/pb/index.ts';
import { call } from '../../../../sim/planned/episodes.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { start } from '../../../../support/server/sick-member.ts';

/** Member 1 receives three chunks of 1 MB. The disk accepts each, and then the file, at `step`. */
function receiving(learners: bigint[]) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  let resume: (error?: Error) => void = () => undefined;
  const disk = (): Promise<void> =>
    new Promise((resolve, reject) => (resume = (error) => (error ? reject(error) : resolve())));
  const save = async (_: unknown, body: AsyncIterable<Uint8Array>): Promise<void> => {
    for await (const _chunk of body) await disk();
    await disk();
  };
  const silence = new LearnerSilence({
    id: 1n,
    learnerStallMs: () => 0,
    exchange: { save } as never,
    clock: scheduler,
    scheduler,
    logger: new RecordingLogger(),
  });
  async function* chunks() {
    for (let at = 0; at < 3; at++) yield new Uint8Array(1e6);
  }
  const result = { outcome: 'pending' };
  silence
    .save({ snapshot: { metadata: { confState: { learners } } } } as never, chunks(), 'bbolt')
    .then(
      () => (result.outcome = 'saved'),
      (error: FileError) => (result.outcome = error.code),
    );
  const wait = async (ms: number): Promise<void> => {
    await nextTurn();
    let isOver = false;
    scheduler.after(ms, () => (isOver = true));
    for (const isWaiting = () => !isOver; isWaiting();) await scheduler.step();
    await nextTurn();
  };
  const step = async (error?: Error): Promise<void> => {
    await nextTurn();
    resume(error);
    await nextTurn();
  };
  return { silence, result, wait, step };
}

describe('LearnerSilence', () => {
  it('a slow disk that makes progress -> the snapshot is saved', async () => {
    const { silence, result, wait, step } = receiving([1n]);
    for (let at = 0; at < 4; at++) {
      await wait(HUNG_MS - 1);
      await step();
    }
    assert.deepEqual([result.outcome, silence.isSilent], ['saved', false]);
  });

  for (const chunks of [1, 3]) {
    it(`the disk hangs after ${chunks} chunks -> the transfer fails; silent until the disk recovers`, async () => {
      const { silence, result, wait, step } = receiving([1n]);
      for (let at = 0; at < chunks; at++) await step();
      await wait(HUNG_MS + 2000);
      assert.deepEqual([result.outcome, silence.isSilent], ['FILE_IO', true]);
      for (let at = chunks; at < 4; at++) await step();
      assert.equal(silence.isSilent, false);
    });
  }

  it('a full disk -> silent for a while; another failure -> not at all', async () => {
    for (const code of ['FILE_NO_SPACE', 'FILE_IO'] as const) {
      const { silence, wait, step } = receiving([1n]);
      await step(new FileError(code, { path: 'f', message: code }));
      assert.equal(silence.isSilent, code === 'FILE_NO_SPACE');
      await wait(FIRST_NO_SPACE_SILENCE_MS);
      assert.equal(silence.isSilent, false);
    }
  });

  it('a slow WAL -> the learner keeps up; one that hangs -> it ignores the leader until it recovers', async () => {
    const { sim, leader, write } = await start();
    const learner = sim.addMachine({ rate: 1, wallOffsetMs: 0 });
    const added = { peerURLs: [learner.peerUrl], isLearner: true };
    await sim.pass(5000);
    await sim.settled(call(leader, 'Cluster/MemberAdd', MemberAddRequest, added));
    await sim.pass(200);
    learner.boot();
    await sim.run(() => learner.isPublished, 20_000, 'the learner');
    const { log, member } = learner.process;
    const lagAfter = async (ms: number): Promise<number> => {
      await sim.pass(ms);
      await write('v');
      await sim.pass(500);
      return leader.process.member.store.currentRevision - member.store.currentRevision;
    };
    log.isStalled = true;
    assert.deepEqual([await lagAfter(0), await lagAfter(5000)], [0, 0]);
    assert.equal(await lagAfter(HUNG_MS), 1);
    log.isStalled = false;
    assert.equal(await lagAfter(2000), 0);
  });

  it('a voter waits for its disk', async () => {
    const { silence, result, wait } = receiving([2n]);
    await wait(10 * HUNG_MS);
    assert.deepEqual([result.outcome, silence.isSilent], ['pending', false]);
  });
});
