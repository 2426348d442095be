import { ManualTime } from '../support/peer/manual-time.ts';
import { TestMember } from '../support/peer/test-member.ts';
import { until } from '../support/until.ts';
import { peerTransportSuite } from './peer-transport-suite.ts';

peerTransportSuite('HTTP', () => {
  const time = new ManualTime();
  const members: TestMember[] = [];
  return {
    async start() {
      members.push(await TestMember.start(0xan, { time }), await TestMember.start(0xbn, { time }));
      return members as [TestMember, TestMember];
    },
    async until(condition) {
      await until('what the contract says', () => {
        // Lets streams redial that were rejected before the other member had added this peer.
        time.advance(50);
        return condition();
      });
    },
    async settle() {
      for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => setImmediate(resolve));
    },
    async stop() {
      for (const member of members) await member.stop();
    },
  };
});
