/** The top of every page: which cluster, where to, who. */
import { keepToken } from '../api/calls.ts';
import { session } from '../api/session.ts';
import { Button, Choice, Field } from '../parts/controls.tsx';
import { ask, Label, openDialog } from '../parts/dialog.tsx';
import { t } from '../texts/texts.ts';
import { Palette } from './palette.tsx';
import { href, PAGES, type PageName } from './route.ts';
import { choose, settings } from './settings.ts';
import { PAGE_LETTERS } from './shortcuts.ts';

export function Header({ page }: { page: PageName }) {
  const { isIn, isReadOnly, user } = session();
  return (
    <header class="top">
      <strong translate={false}>etcd-ts</strong>
      <Label />
      {isReadOnly && <span class="tag">{t.readOnly}</span>}
      <nav>
        {isIn &&
          PAGES.map((one) => (
            <a href={href(one)} aria-current={one === page && 'page'}>
              {t.pages[one]}
            </a>
          ))}
      </nav>
      <div class="bar">
        {isIn && (
          <Button letter="Ctrl+K" act={() => openDialog(<Palette />)}>
            {t.findOrDo} <kbd>Ctrl+K</kbd>
          </Button>
        )}
        <Button letter="?" act={showHelp}>
          {t.help}
        </Button>
        <Button act={showSettings}>{t.settings}</Button>
        {user !== '' && <Button act={logOut}>{t.logOutUser(user)}</Button>}
      </div>
    </header>
  );
}

function logOut(): void {
  const run = (): void => {
    keepToken('');
    location.reload();
  };
  ask({ title: t.logOut, body: <p>{t.logOutMeans}</p>, action: t.logOut, run });
}

function showHelp(): void {
  const rows = [
    ...Object.entries(t.shortcuts),
    ...PAGES.map((page) => [`g ${PAGE_LETTERS[page]}`, t.pages[page]]),
  ];
  const body = (
    <>
      <dl>
        {rows.map(([keys, what]) => (
          <>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{what}</dd>
          </>
        ))}
      </dl>
      <p>
        <a href="NOTICES.txt">{t.licences}</a>
      </p>
    </>
  );
  ask({ title: t.help, body });
}

function showSettings(): void {
  const { language, theme, rows, letters, separator } = settings.value;
  ask({
    title: t.settings,
    body: (
      <>
        <Choice
          label={t.language}
          name="language"
          value={language}
          options={{ en: 'English', zh: '中文' }}
        />
        <Choice label={t.theme} name="theme" value={theme} options={t.themes} />
        <Choice label={t.rows} name="rows" value={rows} options={t.densities} />
        <Choice label={t.letters} name="letters" value={letters} options={t.onOff} />
        <Field label={t.separator} name="separator" defaultValue={separator} />
      </>
    ),
    action: t.save,
    run: (given) =>
      choose({
        language: given('language'),
        theme: given('theme'),
        rows: given('rows'),
        letters: given('letters'),
        separator: given('separator'),
      }),
  });
}
