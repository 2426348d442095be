/** The frame around the pages, and the states that concern all of them. */
import { useEffect, useErrorBoundary } from 'preact/hooks';
import { call, isLoginNeeded, keepToken } from '../api/calls.ts';
import { isIdle, lastSession, loadSession, session } from '../api/session.ts';
import { useLoad } from '../api/use-load.ts';
import { AccessPage } from '../pages/access/access-page.tsx';
import { CarePage } from '../pages/care-page.tsx';
import { ChartsPage } from '../pages/charts-page.tsx';
import { ClusterPage } from '../pages/cluster/cluster-page.tsx';
import { KeysPage } from '../pages/keys/keys-page.tsx';
import { LeasesPage } from '../pages/leases-page.tsx';
import { LivePage } from '../pages/live/live-page.tsx';
import { Field } from '../parts/controls.tsx';
import { Dialog, Form, OpenDialog } from '../parts/dialog.tsx';
import { Notice } from '../parts/notice.tsx';
import { Failure, Loaded } from '../parts/states.tsx';
import { t } from '../texts/texts.ts';
import { Header } from './header.tsx';
import { type PageName, route } from './route.ts';

const VIEWS = {
  cluster: ClusterPage,
  keys: KeysPage,
  live: LivePage,
  leases: LeasesPage,
  access: AccessPage,
  care: CarePage,
  charts: ChartsPage,
};

export function App() {
  const load = useLoad(loadSession, [], 3000);
  const known = lastSession.value;
  const page = route.value.page ?? (known?.isRoot === true ? 'cluster' : 'keys');
  useEffect(() => {
    document.title = [known?.label ?? '', t.pages[page], 'etcd-ts']
      .filter((part) => part !== '')
      .join(' · ');
  });
  if (known === undefined)
    return (
      <main>
        <h1>etcd-ts</h1>
        <Loaded of={load}>{() => null}</Loaded>
      </main>
    );
  return (
    <>
      <Header page={page} />
      <main class={page}>
        <Failure error={load.error} retry={load.reload} />
        {known.isIn ? <Page key={page} page={page} /> : <Outside />}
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
    <>
      <h1 class="unseen">{t.pages[page]}</h1>
      {!session().hasLeader && (
        <p class="box bad" role="alert">
          {t.noLeaderStrip}
        </p>
      )}
      {isIdle.value && <p class="box warn">{t.idle}</p>}
      {error === undefined ? <View /> : <Failure error={error} retry={retry} />}
    </>
  );
}

function Outside() {
  if (!session().isClosed) return <h1 class="unseen">{t.logIn}</h1>;
  return (
    <section class="box">
      <h1>{t.closed}</h1>
      <p>{t.closedWhy}</p>
      <ul>
        {t.closedWays.map((way) => (
          <li>{way}</li>
        ))}
      </ul>
    </section>
  );
}

function Login() {
  const run = async (given: (name: string) => string): Promise<void> => {
    const former = session().user;
    keepToken(
      (await call('Authenticate', { name: given('name'), password: given('password') })).token,
    );
    // What the page has loaded was for the eyes of another.
    if (former !== '' && former !== given('name')) location.reload();
    else await loadSession();
  };
  return (
    <Dialog title={t.logIn} stays>
      <Form action={t.logIn} run={run} stays>
        {!isSecureContext && <p class="box warn">{t.insecure}</p>}
        <Field
          label={t.user}
          name="name"
          autocomplete="username"
          defaultValue={session().user}
          required
        />
        <Field label={t.password} name="password" type="password" autocomplete="current-password" />
      </Form>
    </Dialog>
  );
}
