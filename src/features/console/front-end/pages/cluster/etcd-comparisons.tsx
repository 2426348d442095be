/** In a mixed cluster, what each etcd-ts member has found by comparing its data with etcd's. */
import { nowMs } from '../../api/session.ts';
import type { Answered } from '../../api/wire.ts';
import { ago, count, dateTime } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';

export function EtcdComparisons({ cluster }: { cluster: Answered<'Members'> }) {
  return (
    <>
      {cluster.members.map(({ name, facts }) => {
        const found = facts?.comparison;
        if (found === undefined) return null;
        return (
          <section class="box">
            <h2>{t.comparisonOf(name)}</h2>
            <dl>
              <dt>{t.followingSince}</dt>
              <dd>{dateTime(found.sinceMs)}</dd>
              <dt>{t.entriesApplied}</dt>
              <dd>{count(found.appliedEntries)}</dd>
              <dt>{t.comparisons}</dt>
              <dd>{t.comparisonCounts(found.equal, found.different)}</dd>
              <dt>{t.lastComparison}</dt>
              <dd>
                {found.lastMs === 0
                  ? '–'
                  : t.comparedAt(ago(nowMs() - found.lastMs), found.lastRevision)}
              </dd>
              {found.peers.map((peer) => (
                <>
                  <dt>{peer.name}</dt>
                  <dd>
                    <p>{t.comparisonMethods[peer.method] ?? peer.method}</p>
                    {peer.lastMs > 0 && (
                      <p>
                        {t.comparisonResult(
                          peer.isEqual,
                          t.comparedAt(ago(nowMs() - peer.lastMs), peer.lastRevision),
                        )}
                      </p>
                    )}
                    {peer.pausedUntilMs > 0 && (
                      <p class="box warn">{t.comparisonPaused(dateTime(peer.pausedUntilMs))}</p>
                    )}
                  </dd>
                </>
              ))}
            </dl>
          </section>
        );
      })}
    </>
  );
}
