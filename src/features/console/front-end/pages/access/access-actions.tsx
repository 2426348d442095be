/** The dialogs that change users and roles, and that enable and disable authentication. */
import { Lock, LockOpen, Plus } from 'lucide';
import { useState } from 'preact/hooks';
import { call, UserError } from '../../api/calls.ts';
import { etcdctl } from '../../api/commands.ts';
import { forgetLogin, logIn } from '../../api/login.ts';
import { mayAdminister, session } from '../../api/session.ts';
import { storedToken } from '../../api/transport.ts';
import { useLoad } from '../../api/use-load.ts';
import { below } from '../../bytes/ranges.ts';
import { bytesOf, typed, visible } from '../../bytes/text.ts';
import { go } from '../../frame/route.ts';
import type { Action } from '../../parts/actions.ts';
import { Choice, Consent, Field, type FormValues } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { t } from '../../texts/texts.ts';
import { narrowedBy, type Permission, permissionsOf, rangeInWords } from './permissions.ts';

export type Holder = 'user' | 'role';
export const itemOf = (kind: Holder, name: string): string => bytesOf(`${kind}/${name}`);

const ROOT = 'root';
const PERMISSION_TYPES = ['read', 'write', 'readwrite'];

/** No command while a name is still empty. */
function commandFor(command: string, ...names: string[]): string | undefined {
  return names.includes('') ? undefined : etcdctl(command, names.map(bytesOf));
}

function Passwords({ label }: { label: string }) {
  return (
    <>
      {!isSecureContext && <p class="box warn">{t.insecure}</p>}
      <Field label={label} name="password" type="password" autocomplete="new-password" required />
      <Field
        label={t.confirmPassword}
        name="again"
        type="password"
        autocomplete="new-password"
        required
      />
    </>
  );
}

function passwordOf(values: FormValues): string {
  if (values('password') !== values('again')) throw new UserError(t.passwordsDiffer);
  return values('password');
}

function askToAdd(kind: Holder): void {
  ask({
    title: t.add[kind],
    action: t.save,
    // `etcdctl user add` reads what follows a colon as the password.
    command: (values) =>
      kind === 'user' && values('name').includes(':')
        ? undefined
        : commandFor(`${kind} add`, values('name')),
    body: (
      <>
        <Field label={t.name} name="name" required />
        {kind === 'user' && <Passwords label={t.password} />}
      </>
    ),
    run: async (values) => {
      const name = values('name');
      await (kind === 'user'
        ? call('UserAdd', { name, password: passwordOf(values) })
        : call('RoleAdd', { name }));
      go('access', { item: itemOf(kind, name) });
    },
  });
}

export function addAction(kind: Holder): Action | false {
  return mayAdminister() && { label: t.add[kind], icon: Plus, run: () => askToAdd(kind) };
}

function OwnAccessWarning({ user }: { user: string }) {
  return user === session().user ? <p class="box warn">{t.affectsYou}</p> : null;
}

export function askToDelete(kind: Holder, name: string): void {
  ask({
    title: t.deleteHolder[kind](visible(name)),
    body: (
      <>
        <p>{t.deleteHolderMeans[kind]}</p>
        {kind === 'user' && <OwnAccessWarning user={name} />}
      </>
    ),
    word: name,
    action: t.delete,
    isDanger: true,
    command: commandFor(`${kind} delete`, name),
    run: async () => {
      await (kind === 'user' ? call('UserDelete', { name }) : call('RoleDelete', { role: name }));
      go('access');
    },
  });
}

export function askForPassword(name: string): void {
  ask({
    title: t.changePassword,
    body: <Passwords label={t.passwordOf(visible(name))} />,
    action: t.save,
    command: commandFor('user passwd', name),
    run: async (values) => {
      const password = passwordOf(values);
      await call('UserChangePassword', { name, password });
      if (name === session().user && storedToken() !== '') await logIn(name, password);
    },
  });
}

function RoleField({ roles }: { roles: readonly string[] }) {
  const [chosen, setChosen] = useState('');
  const options = Object.fromEntries(roles.map((role) => [role, visible(role)]));
  return (
    <>
      <Choice
        label={t.role}
        name="role"
        placeholder={t.selectRole}
        options={options}
        onChoice={setChosen}
      />
      {chosen === ROOT && (
        <div class="box warn">
          <Consent label={t.grantsRoot} />
        </div>
      )}
    </>
  );
}

export function askForRole(user: string, roles: readonly string[], held: readonly string[]): void {
  const grantable = [...roles.filter((role) => role !== ROOT), ROOT].filter(
    (role) => !held.includes(role),
  );
  ask({
    title: t.grantRoleTitle(visible(user)),
    action: t.grant,
    command: (values) => commandFor('user grant-role', user, values('role')),
    body: <RoleField roles={grantable} />,
    run: (values) => call('UserGrantRole', { user, role: values('role') }),
  });
}

export function askToRevokeRole(name: string, role: string): void {
  ask({
    title: t.revokeRoleTitle(visible(role), visible(name)),
    body: <OwnAccessWarning user={name} />,
    action: t.revokeRole,
    isDanger: true,
    command: commandFor('user revoke-role', name, role),
    run: () => call('UserRevokeRole', { name, role }),
  });
}

function permissionFrom(scope: string, keyText: string, type: string): Permission {
  const key = typed(keyText);
  const range = scope === 'prefix' ? below(key) : { key, rangeEnd: '' };
  return { permType: Number(type) as Permission['permType'], ...range };
}

function narrowingText(held: readonly Permission[], granted: Permission): string | undefined {
  const old = narrowedBy(granted, held);
  const nameOf = ({ permType }: Permission): string =>
    Object.values(t.permissionTypes)[permType] ?? '';
  return old && t.narrowsAccess(nameOf(old), nameOf(granted));
}

function PermissionFields({ role }: { role: string }) {
  const [key, setKey] = useState('');
  const [scope, setScope] = useState('prefix');
  const [type, setType] = useState('0');
  const held = useLoad((stop) => permissionsOf(role, stop), []).result?.data ?? [];
  const narrowing = narrowingText(held, permissionFrom(scope, key, type));
  return (
    <>
      <Choice label={t.scope} name="scope" options={t.scopes} onChoice={setScope} />
      <Field
        label={t.key}
        name="key"
        autofocus
        required={scope !== 'prefix'}
        onInput={({ currentTarget }) => setKey(currentTarget.value)}
      />
      <Choice label={t.permission} name="type" options={t.permissionTypes} onChoice={setType} />
      {scope === 'prefix' && key === '' && (
        <div class="box warn">
          <Consent label={t.grantsAllKeys} />
        </div>
      )}
      {narrowing !== undefined && (
        <div class="box warn">
          <p>{narrowing}</p>
          <Consent label={t.replacePermission} name="replaces" />
        </div>
      )}
    </>
  );
}

export function askForPermission(name: string): void {
  ask({
    title: t.grantPermissionTitle(visible(name)),
    action: t.grant,
    command: (values) => {
      const command = `role grant-permission${values('scope') === 'prefix' ? ' --prefix' : ''}`;
      const type = PERMISSION_TYPES[Number(values('type'))] ?? '';
      return values('key') === ''
        ? undefined
        : etcdctl(command, [bytesOf(name), type, typed(values('key'))]);
    },
    body: <PermissionFields role={name} />,
    run: async (values, { stop }) => {
      const perm = permissionFrom(values('scope'), values('key'), values('type'));
      const narrowing = narrowingText(await permissionsOf(name, stop), perm);
      if (narrowing !== undefined && values('replaces') === '') throw new UserError(narrowing);
      await call('RoleGrantPermission', { name, perm });
    },
  });
}

export function askToRevokePermission(role: string, permission: Permission): void {
  const { key, rangeEnd } = permission;
  ask({
    title: t.revokePermissionTitle(visible(role)),
    body: <p>{rangeInWords(permission)}</p>,
    action: t.revoke,
    isDanger: true,
    command: etcdctl('role revoke-permission', [
      bytesOf(role),
      key,
      ...(rangeEnd === '' ? [] : [rangeEnd]),
    ]),
    run: () => call('RoleRevokePermission', { role, key, rangeEnd }),
  });
}

/** A user that was created without a password can never get one, so such a root is recreated. */
async function setRootPassword(password: string): Promise<void> {
  const name = ROOT;
  let roles: readonly string[] = [];
  const exists = (await call('UserList', {})).users.includes(name);
  // This also proves that the server accepts the password, before anything is deleted.
  if (exists) await call('UserChangePassword', { name, password });
  if (!exists || (await call('LoginMeans', { name })).isPasswordless) {
    if (exists) {
      ({ roles } = await call('UserGet', { name }));
      await call('UserDelete', { name });
    }
    await call('UserAdd', { name, password });
  }
  for (const role of new Set([ROOT, ...roles])) await call('UserGrantRole', { user: name, role });
}

async function askToEnable(): Promise<void> {
  const name = ROOT;
  const others = (await call('UserList', {})).users.filter((user) => user !== name).length;
  ask({
    title: t.authOn,
    action: t.authOn,
    body: (
      <>
        <Passwords label={t.passwordOf(name)} />
        <Consent label={t.checks.root} />
        <Consent label={t.checks.clients(others)} />
      </>
    ),
    run: async (values) => {
      const password = passwordOf(values);
      await setRootPassword(password);
      await call('AuthEnable', {});
      await logIn(name, password);
    },
  });
}

function askToDisable(): void {
  ask({
    title: t.authOff,
    body: <p>{t.authOffMeans}</p>,
    word: 'auth',
    action: t.authOff,
    isDanger: true,
    command: etcdctl('auth disable'),
    run: () => call('AuthDisable', {}).then(forgetLogin),
  });
}

export function authAction(): Action | false {
  if (!mayAdminister()) return false;
  return session().isAuthEnabled
    ? { label: t.authOff, icon: LockOpen, isDanger: true, run: askToDisable }
    : { label: t.authOn, icon: Lock, run: askToEnable };
}
