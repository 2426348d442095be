/** The pages, and the actions that the command palette offers on every page. */
import {
  ChartLine,
  ChartPie,
  CircleQuestionMark,
  Gauge,
  KeyRound,
  LogOut,
  Plug,
  Radio,
  Server,
  Settings,
  Shield,
  Timer,
  Wrench,
} from 'lucide';
import { session } from '../api/session.ts';
import { addAction, authAction } from '../pages/access/access-actions.tsx';
import { newKeyAction } from '../pages/keys/edit-dialog.tsx';
import { importAction } from '../pages/keys/key-actions.tsx';
import { grantLeaseAction } from '../pages/leases/lease-actions.tsx';
import { maintenanceActions } from '../pages/maintenance/maintenance-actions.tsx';
import type { Action, ActionList } from '../parts/actions.ts';
import { t } from '../texts/texts.ts';
import { askToLogOut, showHelp, showSettings } from './app-dialogs.tsx';

export const PAGE_ICONS = {
  cluster: Server,
  keys: KeyRound,
  live: Radio,
  leases: Timer,
  clients: Plug,
  limits: Gauge,
  access: Shield,
  usage: ChartPie,
  care: Wrench,
  charts: ChartLine,
};

export function globalActions(): Action[] {
  const actions: ActionList = [
    newKeyAction(''),
    importAction(''),
    grantLeaseAction(),
    addAction('user'),
    addAction('role'),
    authAction(),
    ...Object.values(maintenanceActions()),
    { label: t.settings, icon: Settings, run: showSettings },
    { label: t.help, icon: CircleQuestionMark, run: showHelp },
    session().user !== '' && { label: t.logOut, icon: LogOut, run: askToLogOut },
  ];
  return actions.filter((action) => action !== false);
}
