/** Runs a scenario on a {@link Network}, and records it in the format of `test/golden/raft/README.md`. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { type Entry, EntryType, type Message, MessageType } from '../../../../src/pb/index.ts';
import { ROOT } from '../../project.ts';
import { names } from './entries.ts';
import type { Member, MemberOptions } from './member.ts';
import { Network } from './network.ts';
import { SafetyChecker } from './safety-checker.ts';

const GOLDEN = pathToFileURL(`${ROOT}/test/golden/raft/`);
const TYPE_NAMES = new Map<number, string>(
  Object.entries(MessageType).map(([name, type]) => [type, name]),
);

const textOf = (bytes: Uint8Array | undefined): string => `"${new TextDecoder().decode(bytes)}"`;

function describeEntry({ index, term, type, data }: Entry): string {
  const isEmpty = (data?.length ?? 0) === 0;
  if (type === EntryType.EntryNormal) return `${index}/${term} ${isEmpty ? 'no-op' : textOf(data)}`;
  return `${index}/${term} ${isEmpty ? 'leave-joint' : 'conf-change'}`;
}

const describeRequest = ({ index, logTerm, context }: Message): string =>
  `log ends at ${index}/${logTerm}${context === undefined ? '' : `, ${textOf(context)}`}`;
const describeVote = ({ reject }: Message): string => (reject ? 'rejected' : 'granted');
const describeRound = ({ context }: Message): string =>
  context === undefined ? '' : `read #${Buffer.from(context).readBigUInt64BE()}`;

const DETAILS: Partial<Record<MessageType, (message: Message) => string>> = {
  [MessageType.MsgPreVote]: describeRequest,
  [MessageType.MsgVote]: describeRequest,
  [MessageType.MsgPreVoteResp]: describeVote,
  [MessageType.MsgVoteResp]: describeVote,
  [MessageType.MsgApp]: ({ entries, index, logTerm, commit }) =>
    `[${entries.map(describeEntry).join(', ')}] after ${index}/${logTerm}, commit ${commit}`,
  [MessageType.MsgAppResp]: ({ reject, index, rejectHint, logTerm }) =>
    reject ? `no match at ${index}, try ${rejectHint}/${logTerm}` : `matches up to ${index}`,
  [MessageType.MsgHeartbeat]: (message) =>
    [`commit ${message.commit}`, describeRound(message)].filter(Boolean).join(', '),
  [MessageType.MsgHeartbeatResp]: describeRound,
  [MessageType.MsgSnap]: ({ snapshot }) =>
    `up to ${names([(snapshot ?? assert.fail()).metadata]).join()}`,
  [MessageType.MsgReadIndex]: ({ entries, logTerm }) =>
    `${textOf(entries[0]?.data)}, proves term ${logTerm}`,
  [MessageType.MsgReadIndexResp]: ({ entries, index }) =>
    `${textOf(entries[0]?.data)} at index ${index}`,
};

function describeMessage(message: Message, isLost: boolean): string {
  const { from, to, type, term } = message;
  return [
    `${from} ${isLost ? '-x' : '->'} ${to}`,
    (TYPE_NAMES.get(type) ?? assert.fail()).padEnd(16),
    (term === 0 ? '' : `term ${term}`).padEnd(6),
    DETAILS[type]?.(message) ?? '',
  ]
    .join('  ')
    .trimEnd();
}

function factsOf({ raft, readStates }: Member): string[] {
  const { voters, votersOutgoing, learners } = raft.confState;
  const sets = Object.entries({ voters, 'outgoing voters': votersOutgoing, learners })
    .filter(([, ids]) => ids.length > 0)
    .map(([name, ids]) => `${name} ${ids.join(' ')}`);
  const follows = raft.role === 'follower' && raft.leader !== 0n;
  return [
    `${follows ? `follows ${raft.leader}` : `is ${raft.role}`} in term ${raft.term}`,
    ...(raft.base.index === 0 ? [] : [`has a snapshot up to ${raft.base.index}`]),
    `has applied ${raft.appliedIndex}`,
    `has ${sets.join(', ')}`,
    ...readStates.map(({ context, index }) => `may serve ${textOf(context)} at index ${index}`),
  ];
}

export class Transcript {
  readonly network: Network;
  readonly #checker = new SafetyChecker();
  readonly #lines: string[] = [];
  readonly #facts = new Map<bigint, readonly string[]>();

  /** Uses the server's defaults. What happens before the first {@link step} is not recorded. */
  constructor(size: number, options: Omit<MemberOptions, 'id'> = {}) {
    const defaults = { preVote: true, checkQuorum: true, followerConfirmation: true };
    this.network = new Network(size, { ...defaults, ...options });
  }

  /** Runs `act`, and records under `caption` all that follows until the cluster is idle. */
  step(caption: string, act: () => void): void {
    if (this.#lines.length === 0) {
      this.#lines.push('# At the start');
      this.#recordChanges();
    }
    this.#lines.push('', `# ${caption}`);
    act();
    this.network.settle((messages) => {
      this.#recordChanges();
      for (const message of messages)
        this.#lines.push(`    ${describeMessage(message, this.network.drops(message))}`);
    });
  }

  /** Starts a linearizable read, whose index the checker verifies. */
  read(id: bigint, context: Uint8Array): void {
    this.#checker.recordRead(context);
    assert.equal(this.network.member(id).raft.readIndex(context), 'pending');
  }

  #recordChanges(): void {
    for (const [id, member] of this.network.members) {
      const known = this.#facts.get(id) ?? [];
      const facts = factsOf(member);
      const changes = facts.filter((fact) => !known.includes(fact));
      if (changes.length > 0) this.#lines.push(`${id} ${changes.join('; ')}`);
      this.#facts.set(id, facts);
    }
    this.#checker.check(this.network.members.values());
  }

  assertMatches(name: string): void {
    const file = new URL(`${name}.txt`, GOLDEN);
    const text = `${this.#lines.join('\n')}\n`;
    if (process.env['WRITE_TRANSCRIPTS'] === '1') writeFileSync(file, text);
    assert.equal(text, readFileSync(file, 'utf8'));
  }
}
