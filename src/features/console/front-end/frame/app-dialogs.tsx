/** The dialogs of the header: help, settings and logout. */
import { logOut } from '../api/session.ts';
import { Choice, Field } from '../parts/controls.tsx';
import { ask } from '../parts/dialog.tsx';
import { t } from '../texts/texts.ts';
import { PAGES } from './route.ts';
import { choose, settings } from './settings.ts';
import { PAGE_LETTERS } from './shortcuts.ts';

export function askToLogOut(): void {
  ask({ title: t.logOut, body: <p>{t.logOutMeans}</p>, action: t.logOut, run: logOut });
}

export function showHelp(): void {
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

export function showSettings(): void {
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
