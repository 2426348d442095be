/** The app shell that surrounds all pages. */
import { useEffect, useErrorBoundary } from 'preact/hooks';
import { contactError, isStale } from '../api/freshness.ts';
import { isLoginNeeded } from '../api/login.ts';
import { lastSession, pollSession } from '../api/session.ts';
import { AccessPage } from '../pages/access/access-page.tsx';
import { ChartsPage } from '../pages/charts-page.tsx';
import { ClientsPage } from '../pages/clients/clients-page.tsx';
import { ClusterPage } from '../pages/cluster/cluster-page.tsx';
import { KeysPage } from '../pages/keys/keys-page.tsx';
import { LeasesPage } from '../pages/leases/leases-page.tsx';
import { LimitsPage } from '../pages/limits/limits-page.tsx';
import { MaintenancePage } from '../pages/maintenance/maintenance-page.tsx';
import { UsagePage } from '../pages/usage/usage-page.tsx';
import { WatchPage } from '../pages/watch/watch-page.tsx';
import { OpenDialog } from '../parts/dialog.tsx';
import { Notice } from '../parts/notice.tsx';
import { Failure, Spinner } from '../parts/states.tsx';
import { t } from '../texts/texts.ts';
import { Banners } from './banners.tsx';
import { Header, Navigation } from './header.tsx';
import { Login } from './login-dialog.tsx';
import { type PageName, route } from './route.ts';

const VIEWS = {
  cluster: ClusterPage,
  keys: KeysPage,
  live: WatchPage,
  leases: LeasesPage,
  clients: ClientsPage,
  limits: LimitsPage,
  access: AccessPage,
  usage: UsagePage,
  care: MaintenancePage,
  charts: ChartsPage,
};

export function App() {
  const known = lastSession.value;
  const page = route.value.page ?? (known?.isRoot === true ? 'cluster' : 'keys');
  const warning = isStale.value
    ? t.stale
    : known?.hasLeader === false && !known.isClosed && t.noLeader;
  useEffect(() => {
    document.title = [warning, known?.label ?? '', t.pages[page], 'etcd-ts']
      .filter(Boolean)
      .join(' · ');
  });
  if (known === undefined)
    return (
      <main>
        <h1>etcd-ts</h1>
        <Failure error={contactError.value} retry={() => void pollSession()} />
        {contactError.value === undefined && <Spinner />}
      </main>
    );
  return (
    <>
      <Navigation page={page} />
      <Header title={known.isIn ? t.pages[page] : t.console} />
      <main class={page}>
        <Banners page={page} />
        {known.isIn && <Page key={page} page={page} />}
        {known.isClosed && <AccessDenied />}
        <Notice />
      </main>
      <OpenDialog />
      {isLoginNeeded.value && <Login />}
    </>
  );
}

function Page({ page }: { page: PageName }) {
  const [error, retry] = useErrorBoundary() as [unknown, () => void];
  const View = VIEWS[page];
  return (
    <div class={isStale.value ? 'page stale' : 'page'}>
      {error === undefined ? <View /> : <Failure error={error} retry={retry} />}
    </div>
  );
}

function AccessDenied() {
  return (
    <section class="box">
      <h2>{t.closed}</h2>
      <p>{t.closedWhy}</p>
      <ul>
        {t.closedWays.map((way) => (
          <li>{way}</li>
        ))}
      </ul>
    </section>
  );
}
