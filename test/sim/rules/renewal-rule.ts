import type { Raft } from '../../../src/raft/index.ts';
import type { Rule, RulePorts } from './rule.ts';

/**
 * A voter that vouches for its leader (decision 0029) reports only renewals by a leader of its
 * current term, or of a later one.
 */
export function renewalIsCurrent(ports: RulePorts): Rule {
  /** The highest term in which each lease has been renewed. */
  const terms = new Map<bigint, number>();
  return {
    started({ name }, { leases, raft }) {
      const vouches = (): boolean => (raft.status as Raft).termProof !== undefined;
      const [renew, renewAsLeader] = [leases.renew.bind(leases), leases.renewAsLeader.bind(leases)];
      leases.renewAsLeader = (id, done, proof) =>
        renewAsLeader(
          id,
          (outcome) => {
            if (outcome.error === undefined) terms.set(id, Math.max(raft.term, terms.get(id) ?? 0));
            done(outcome);
          },
          proof,
        );
      leases.renew = (id, caller, done) => {
        const applies = vouches();
        renew(id, caller, (outcome) => {
          if (applies && (outcome.value ?? 0) > 0 && (terms.get(id) ?? 0) < raft.term)
            ports.fail(`stale-renewal: ${name} reports a renewal from before term ${raft.term}`);
          done(outcome);
        });
      };
    },
  };
}
