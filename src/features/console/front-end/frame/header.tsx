/** The navigation, and the bar at the top of every page. */
import { CircleQuestionMark, Database, LogOut, Search, Settings } from 'lucide';
import { dataTimeMs, isStale, tickMs } from '../api/freshness.ts';
import { session } from '../api/session.ts';
import { Button, IconButton } from '../parts/controls.tsx';
import { Label, openDialog } from '../parts/dialog.tsx';
import { Icon } from '../parts/icon.tsx';
import { t } from '../texts/texts.ts';
import { askToLogOut, showHelp, showSettings } from './app-dialogs.tsx';
import { PAGE_ICONS } from './global-actions.ts';
import { Palette } from './palette.tsx';
import { href, PAGES, type PageName } from './route.ts';

export function Navigation({ page }: { page: PageName }) {
  const { isIn, memberName } = session();
  return (
    <nav class="side" aria-label={t.navigation}>
      <strong translate={false}>
        <Icon of={Database} />
        etcd-ts
      </strong>
      {isIn &&
        PAGES.map((one) => (
          <a href={href(one)} aria-current={one === page && 'page'}>
            <Icon of={PAGE_ICONS[one]} />
            <span>{t.pages[one]}</span>
          </a>
        ))}
      {isIn && (
        <small>
          {t.servedBy} <code>{memberName}</code>
        </small>
      )}
    </nav>
  );
}

function DataAge() {
  const ageMs = tickMs.value - dataTimeMs();
  return <small class={isStale.value ? 'state bad-text' : 'state age'}>{t.updated(ageMs)}</small>;
}

export function Header({ title }: { title: string }) {
  const { isIn, isReadOnly, user } = session();
  return (
    <header class="top">
      <h1>{title}</h1>
      <Label />
      {isReadOnly && <span class="tag">{t.readOnly}</span>}
      {isIn && <DataAge />}
      <div class="bar">
        {isIn && (
          <button
            type="button"
            class="search"
            data-key="Ctrl+K"
            onClick={() => openDialog(<Palette />)}
          >
            <Icon of={Search} />
            <span>{t.palette}</span> <kbd>Ctrl+K</kbd>
          </button>
        )}
        <IconButton icon={CircleQuestionMark} label={t.help} letter="?" act={showHelp} />
        <IconButton icon={Settings} label={t.settings} act={showSettings} />
        {user !== '' && (
          <Button icon={LogOut} act={askToLogOut}>
            {t.logOutUser(user)}
          </Button>
        )}
      </div>
    </header>
  );
}
