import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { failureOf } from '../../../../src/member/api/rpc-errors.ts';
import { ServingStatus } from '../../../../src/pb/index.ts';
import { EndpointHealth, TICK_MS } from '../../../../src/server/client/endpoint-health.ts';
import {
  failWith,
  type Handler,
  PATH,
  reportHealth,
  ScriptedChannel,
  send,
} from '../../../support/core/grpc/scripted-members.ts';
import { until } from '../../../support/until.ts';

const PROXY = { hasTwo: true, checksHealth: true, waitForReady: 'always' } as const;
const SERVING = reportHealth(ServingStatus.SERVING);
const NO_LEADER = failWith(failureOf('SERVER_NO_LEADER'));
const UNIMPLEMENTED = failWith({ code: 'Unimplemented', message: 'unknown service' });

const SICK: Readonly<Record<string, Handler>> = {
  NOT_SERVING: reportHealth(ServingStatus.NOT_SERVING),
  'no leader': (stream, headers) =>
    (headers['hasleader'] === 'true' ? NO_LEADER : SERVING)(stream, headers),
  'a learner': failWith(failureOf('API_NOT_FOR_LEARNER')),
  'a diverged member': failWith(failureOf('API_REPAIRING')),
  'a proxy without a leader': (stream, headers) =>
    (headers[':path']?.endsWith('/Status') === true ? NO_LEADER : UNIMPLEMENTED)(stream, headers),
};

describe('CLIENT-I4: the health of endpoints', () => {
  for (const [name, onProbe] of Object.entries(SICK)) {
    it(`${name} -> gets calls only while there is no better member`, async (t) => {
      const channel = await ScriptedChannel.start(t, PROXY);
      const { a, b } = channel;
      a.onProbe = onProbe;
      await channel.passUntil('a verdict', () => (channel.troubleOf(a) ?? 'silent') !== 'silent');
      await channel.untilServedBy('bb');
      assert.equal(await channel.call({ stayAt: a.endpoint }), 'a');
      const versions = [a, b].map(({ calls }) => calls.at(-1)?.['client-api-version']);
      assert.deepEqual(versions, [undefined, '3.7']);
      a.onProbe = SERVING;
      await channel.untilServedBy('ab');
      a.onProbe = onProbe;
      await channel.untilServedBy('bb');
      b.isDown = true;
      b.disconnect();
      await channel.untilServedBy('aa');
    });
  }

  it('a redirect -> later calls avoid that member, although it passes probes', async (t) => {
    const channel = await ScriptedChannel.start(t, PROXY);
    channel.a.onCall = failWith(failureOf('SERVER_REDIRECTED'));
    for (let count = 0; count < 8; count++) assert.equal(await channel.call(), 'b');
    assert.equal(channel.a.calls.length, 1);
    channel.a.onCall = channel.a.serve;
    await channel.untilServedBy('ab');
  });

  it('a frozen member -> its reads move, its streams are advised to, and its write waits', async (t) => {
    const channel = await ScriptedChannel.start(t, PROXY);
    const { a, client } = channel;
    const seen = new Set<string>();
    a.onCall = (stream) => send(stream, '');
    client.open(
      PATH,
      { stayAt: a.endpoint },
      {
        onMessage: () => seen.add('message'),
        onAvoided: () => seen.add('advice'),
        onEnd: () => seen.add('end'),
      },
    );
    await until('the stream', () => seen.has('message'));
    a.onCall = a.serve;
    a.freeze();
    const write = channel.call({ stayAt: a.endpoint });
    const reads = Promise.all([1, 2].map(() => channel.call({ isRepeatable: true })));
    await channel.passUntil('the advice', () => seen.has('advice'));
    assert.deepEqual(await reads, ['b', 'b']);
    assert.deepEqual([await channel.call(), await channel.call()], ['b', 'b']);
    a.thaw();
    assert.deepEqual([await write, ...seen], ['a', 'message', 'advice']);
  });

  it('a member without a leader -> its streams are notified, although no other is better', async (t) => {
    const channel = await ScriptedChannel.start(t, PROXY);
    const { a, b, client } = channel;
    const seen = new Set<string>();
    a.onCall = (stream) => send(stream, '');
    client.open(
      PATH,
      { stayAt: a.endpoint },
      {
        onMessage: () => seen.add('message'),
        onLeaderless: () => seen.add('no leader'),
        onEnd: () => seen.add('end'),
      },
    );
    await until('the stream', () => seen.has('message'));
    await channel.pass(2000);
    assert.deepEqual([...seen], ['message']);
    for (const member of [a, b]) member.onProbe = NO_LEADER;
    await channel.passUntil('the notification', () => seen.has('no leader'));
    assert.deepEqual([...seen], ['message', 'no leader']);
  });

  const endings: Readonly<Record<string, (member: ScriptedChannel['a']) => void>> = {
    freezes: (member) => member.freeze(),
    disconnects: (member) => member.disconnect(),
    'turns out to be a proxy': (member) => Object.assign(member, { onProbe: UNIMPLEMENTED }),
  };
  for (const [name, end] of Object.entries(endings)) {
    it(`a stream is at a live member, also without a leader, until that ${name}`, async (t) => {
      const channel = await ScriptedChannel.start(t, { ...PROXY, hasTwo: false });
      const { a, client } = channel;
      a.onCall = (stream) => send(stream, '');
      a.onProbe = NO_LEADER;
      const call = client.open(PATH, {}, { onMessage: () => undefined, onEnd: () => undefined });
      await channel.passUntil(
        'a live member',
        () => channel.troubleOf(a) === 'no-leader' && call.isAtLiveMember,
      );
      end(a);
      await channel.passUntil('no live member', () => !call.isAtLiveMember);
    });
  }

  it('all members pause alike -> no call fails', async (t) => {
    const channel = await ScriptedChannel.start(t, PROXY);
    const { a, b } = channel;
    for (const member of [a, b]) member.freeze();
    const calls = [channel.call(), channel.call({ isRepeatable: true })];
    await channel.pass(5000);
    calls.push(channel.call(), channel.call({ isRepeatable: true }));
    for (const member of [a, b]) member.thaw();
    assert.match((await Promise.all(calls)).join(''), /^[ab]{4}$/);
  });

  it('a member that holds probes during an election is preferred to a frozen one', async (t) => {
    const channel = await ScriptedChannel.start(t, PROXY);
    const { a, b } = channel;
    let livenessProbes = 0;
    b.onProbe = (stream, headers) => {
      if (headers['hasleader'] !== undefined) return;
      livenessProbes++;
      SERVING(stream, headers);
    };
    await channel.passUntil('probes that need no leader', () => livenessProbes > 2);
    a.freeze();
    // Responses that are already on their way must not end the silence.
    await channel.pass(1000);
    await channel.passUntil(
      'only a is silent',
      () => channel.troubleOf(a) === 'silent' && channel.troubleOf(b) !== 'silent',
    );
    assert.deepEqual([await channel.call(), await channel.call()], ['b', 'b']);
  });

  it('a connection that stays silent is replaced, without failing its write', async (t) => {
    const channel = await ScriptedChannel.start(t, { ...PROXY, hasTwo: false });
    await channel.call();
    channel.a.freeze();
    const write = channel.call();
    assert.equal(await channel.settled(channel.call({ isRepeatable: true }), 100), 'a');
    channel.a.thaw();
    assert.equal(await write, 'a');
  });

  it('a member counts as live until it has been silent for 4 s', () => {
    const health = new EndpointHealth();
    health.noteRequest();
    while (health.isLiveMember) health.tick();
    assert.equal(health.quietTicks * TICK_MS, 4000);
  });

  it('a distant member may be quiet for longer, but one slow probe does not extend that', () => {
    const ticksUntilSilent = (...roundTripsMs: number[]): number => {
      const health = new EndpointHealth();
      for (const ms of roundTripsMs) health.noteProbe('serving', ms);
      health.noteRequest();
      while (health.state !== 'silent') health.tick();
      return health.quietTicks;
    };
    assert.deepEqual([ticksUntilSilent(1, 9000), ticksUntilSilent(200)], [4, 8]);
  });
});
