/** The conditions that affect every page: stale data, no leader, and rejected writes. */
import { RefreshCw } from 'lucide';
import { contactError, dataTimeMs, isIdle, isStale, tickMs } from '../api/freshness.ts';
import { pollSession, session } from '../api/session.ts';
import { Callout } from '../parts/callout.tsx';
import { Button } from '../parts/controls.tsx';
import { t } from '../texts/texts.ts';
import { href, type PageName } from './route.ts';

function StaleBanner() {
  const age = t.dataAge(dataTimeMs(), tickMs.value - dataTimeMs());
  const error = contactError.value;
  if (error === undefined)
    return (
      <Callout severity="warn" title={isIdle.value ? t.idle : t.refreshing}>
        <p>{age}</p>
      </Callout>
    );
  const retry = (
    <Button icon={RefreshCw} act={pollSession}>
      {t.tryAgain}
    </Button>
  );
  return (
    <Callout severity="bad" title={t.disconnected(session().memberName)} actions={retry}>
      <p>
        {age} {t.disconnectedHelp} <code>{error.message}</code>
      </p>
    </Callout>
  );
}

export function Banners({ page }: { page: PageName }) {
  const { isIn, hasLeader, hasNospaceAlarm, isLearner, isRoot } = session();
  if (isStale.value) return <StaleBanner />;
  // The Cluster page already shows these conditions in its health summary.
  if (!isIn || page === 'cluster') return null;
  const details = <a href={href('cluster')}>{t.seeCluster}</a>;
  if (!hasLeader)
    return (
      <Callout severity="bad" title={t.noLeader} actions={details}>
        <p>{t.noLeaderBanner}</p>
      </Callout>
    );
  const usage = <a href={href('usage')}>{t.usage.see}</a>;
  if (hasNospaceAlarm && page !== 'care')
    return (
      <Callout
        severity="bad"
        title={t.findings.noSpace[0] ?? ''}
        actions={isRoot && page !== 'usage' ? usage : details}
      >
        <p>{t.findings.noSpace[1]}</p>
      </Callout>
    );
  return isLearner ? <Callout severity="warn" title={t.onLearner} /> : null;
}
