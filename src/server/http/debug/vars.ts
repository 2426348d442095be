/**
 * `/debug/vars`: the variables that etcd shows by Go's `expvar`, as far as they mean something
 * here.
 */
import type { MemberProgress, RoleName } from '../../../raft/index.ts';
import { hexId } from '../../cluster/member.ts';
import type { RaftStatusView } from '../../member/node/raft-status-view.ts';
import { readProcessFacts } from '../../platform/process-facts.ts';
import { sendText } from '../answers.ts';
import type { Exchange } from '../routes.ts';

export function answerVars({ response }: Exchange, raft: RaftStatusView): void {
  try {
    const { openFilesLimit } = readProcessFacts();
    const vars = {
      cmdline: process.argv,
      file_descriptor_limit: openFilesLimit ?? 0,
      memstats: memoryStatistics(),
      'raft.status': raftStatus(raft),
    };
    const lines = Object.entries(vars).map(
      ([name, value]) => `"${name}": ${JSON.stringify(value)}`,
    );
    response.setHeader('Content-Type', 'application/json; charset=utf-8');
    response.end(`{\n${lines.join(',\n')}\n}\n`);
  } catch (error) {
    sendText(response, 500, `${String(error)}\n`);
  }
}

/**
 * Memory in bytes, by Go's names where V8 has the same thing, by Node's where Go has nothing like
 * it.
 */
function memoryStatistics(): object {
  const { heapUsed, heapTotal, rss, external, arrayBuffers } = process.memoryUsage();
  return {
    Alloc: heapUsed,
    Sys: rss,
    HeapAlloc: heapUsed,
    HeapSys: heapTotal,
    External: external,
    ArrayBuffers: arrayBuffers,
  };
}

/** The states of raft, as etcd's `raft.status` spells them. */
const ROLES: Readonly<Record<RoleName, string>> = {
  follower: 'StateFollower',
  'pre-candidate': 'StatePreCandidate',
  candidate: 'StateCandidate',
  leader: 'StateLeader',
};

const PROGRESS: Readonly<Record<MemberProgress['state'], string>> = {
  probe: 'StateProbe',
  replicate: 'StateReplicate',
  snapshot: 'StateSnapshot',
};

function raftStatus(raft: RaftStatusView): object {
  return {
    id: hexId(raft.id),
    term: raft.term,
    vote: hexId(raft.vote),
    commit: raft.commitIndex,
    lead: hexId(raft.leader),
    raftState: ROLES[raft.role],
    applied: raft.appliedIndex,
    progress: Object.fromEntries(progressOfAll(raft)),
    leadtransferee: hexId(raft.transferee),
  };
}

/**
 * The progress of each member's log, by its id. Only a leader knows it: others show an empty
 * object.
 */
function progressOfAll(raft: RaftStatusView): [string, object][] {
  const { voters, learners } = raft.confState;
  return [...voters, ...learners].flatMap((id) => {
    const progress = raft.progressOf(id);
    if (progress === undefined) return [];
    const { match, next, state } = progress;
    return [[hexId(id), { match, next, state: PROGRESS[state] }]];
  });
}
