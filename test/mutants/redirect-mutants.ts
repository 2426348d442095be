/** The conditions of decision 0026: when a member redirects, and which calls. */
import type { Mutant } from './mutant.ts';

const WRITES = 'src/member/runtime/writes/writes.ts';
const PROBES = 'src/member/runtime/health/redirection.ts';
const RETURNING = 'src/member/api/redirect/returning-calls.ts';
const REDIRECTOR = 'src/member/api/redirect/redirector.ts';

const MUTANTS: readonly Mutant[] = [
  {
    name: 'redirects-sent-writes',
    file: WRITES,
    text: 'for (const write of this.#queue) {\n      if (write.isUnsent',
    replacement: "for (const write of [...this.#waiters]) {\n      if (write.state !== 'done'",
    breaks: 'a write that has left is rejected, and its retry applies it a second time',
  },
  {
    name: 'proposes-redirected',
    file: WRITES,
    text: 'matches(write.call))\n        this.#fail(write, error);',
    replacement: 'matches(write.call)) write.done({ error });',
    breaks: 'a rejected write stays in the queue, and is proposed when the link is back',
  },
  {
    name: 'forwards-into-silence',
    file: WRITES,
    text: 'ports.isCutOff()',
    replacement: 'false',
    breaks: 'writes enter a dead link until the election timeout',
  },
  {
    name: 'keeps-waiting-reads',
    file: REDIRECTOR,
    text: 'raft.rejectReads(leaves, error);',
    replacement: '',
    breaks: 'the reads from before the redirection time out',
  },
  {
    name: 'keeps-watches',
    file: REDIRECTOR,
    text: 'return watch.prepareResumption({ recentRevision, compactRevision });',
    replacement: 'return false;',
    breaks: 'the watches of a member that is cut off stay silent',
  },
  {
    name: 'keeps-keep-alives',
    file: REDIRECTOR,
    text: "if (call.redirect === 'keep-alive') return true;",
    replacement: '',
    breaks: 'a lease expires, since its keep-alive stream stays at a member that is cut off',
  },
  {
    name: 'redirects-unconfirmed',
    file: PROBES,
    text: "isQuorum('silent') || isQuorum('refused')",
    replacement: 'true',
    breaks: 'the followers of a paused leader send their clients to it',
  },
  {
    name: 'redirects-to-equally-slow',
    file: PROBES,
    text: 'WAIT_RATIO_MIN * Math.max(ticks * heartbeatIntervalMs, pastMs) <= trouble.durationMs',
    replacement: 'true',
    breaks: 'all members redirect when all disks hang',
  },
  {
    name: 'never-stranded',
    file: RETURNING,
    text: 'returns.count++;',
    replacement: '',
    breaks: 'a client with one endpoint retries until it has no attempts left',
  },
  {
    name: 'ends-all-watches-at-once',
    file: REDIRECTOR,
    text: 'ended.add(stream);',
    replacement: '',
    breaks: 'the watches of a client with one endpoint are ended again and again',
  },
];

export const REDIRECT_MUTANTS: readonly Mutant[] = MUTANTS.map((mutant) => ({
  ...mutant,
  preset: 'redirect',
}));
