/** The questions that change users, roles, and whether they count. */
import { call, keepToken, Objection } from '../../api/calls.ts';
import { below } from '../../bytes/ranges.ts';
import { bytesOf, shellWord, typed } from '../../bytes/text.ts';
import { go } from '../../frame/route.ts';
import { Choice, Field } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { t } from '../../texts/texts.ts';
import type { Right } from './rights.ts';

export type Holder = 'user' | 'role';
export const itemOf = (kind: Holder, name: string): string => bytesOf(`${kind}/${name}`);
const word = (name: string): string => shellWord(bytesOf(name));

function Passwords({ label }: { label: string }) {
  return (
    <>
      {!isSecureContext && <p class="box warn">{t.insecure}</p>}
      <Field label={label} name="password" type="password" autocomplete="new-password" required />
      <Field label={t.onceMore} name="again" type="password" autocomplete="new-password" required />
    </>
  );
}

function passwordOf(given: (name: string) => string): string {
  if (given('password') !== given('again')) throw new Objection(t.passwordsDiffer);
  return given('password');
}

export function askToAdd(kind: Holder): void {
  ask({
    title: t.add[kind],
    action: t.save,
    command: `etcdctl ${kind} add NAME`,
    body: (
      <>
        <Field label={t.name} name="name" required />
        {kind === 'user' && <Passwords label={t.password} />}
      </>
    ),
    run: async (given) => {
      const name = given('name');
      await (kind === 'user'
        ? call('UserAdd', { name, password: passwordOf(given) })
        : call('RoleAdd', { name }));
      go('access', { item: itemOf(kind, name) });
    },
  });
}

export function askToDelete(kind: Holder, name: string): void {
  ask({
    title: t.deleteHolder[kind](name),
    word: name,
    action: t.delete,
    command: `etcdctl ${kind} delete ${word(name)}`,
    run: async () => {
      await (kind === 'user' ? call('UserDelete', { name }) : call('RoleDelete', { role: name }));
      go('access');
    },
  });
}

export function askForPassword(name: string): void {
  ask({
    title: t.changePassword,
    body: <Passwords label={t.passwordOf(name)} />,
    action: t.save,
    command: `etcdctl user passwd ${word(name)}`,
    run: (given) => call('UserChangePassword', { name, password: passwordOf(given) }),
  });
}

export function askForRole(user: string, roles: readonly string[]): void {
  ask({
    title: t.grantRole,
    action: t.grant,
    command: `etcdctl user grant-role ${word(user)} ROLE`,
    body: (
      <Choice
        label={t.role}
        name="role"
        options={Object.fromEntries(
          [...roles.filter((role) => role !== 'root'), 'root'].map((role) => [role, role]),
        )}
      />
    ),
    run: (given) => call('UserGrantRole', { user, role: given('role') }),
  });
}

export function askForRight(name: string): void {
  ask({
    title: t.grantRight,
    action: t.grant,
    command: `etcdctl role grant-permission --prefix ${word(name)} read PREFIX`,
    body: (
      <>
        <Field label={t.key} name="key" />
        <Choice label={t.reach} name="reach" options={t.reaches} />
        <Choice label={t.right} name="type" options={t.rights} />
      </>
    ),
    run: (given) => {
      const key = typed(given('key'));
      const permType = Number(given('type')) as Right['permType'];
      return call('RoleGrantPermission', {
        name,
        perm: { permType, ...(given('reach') === 'prefix' ? below(key) : { key }) },
      });
    },
  });
}

/** Root is recreated with a password: one that was made without can never get one, and nobody could log in. */
export function askToEnable(users: readonly string[]): void {
  const name = 'root';
  const others = users.filter((user) => user !== name).length;
  ask({
    title: t.authOn,
    action: t.authOn,
    command: 'etcdctl user add root && etcdctl auth enable',
    body: (
      <>
        <Passwords label={t.passwordOf(name)} />
        {[t.checks.root, t.checks.clients(others)].map((check) => (
          <label class="check">
            <input type="checkbox" required /> {check}
          </label>
        ))}
      </>
    ),
    run: async (given) => {
      const password = passwordOf(given);
      const isThere = (await call('UserList', {})).users.includes(name);
      const roles = isThere ? (await call('UserGet', { name })).roles : [];
      if (isThere) await call('UserDelete', { name });
      await call('UserAdd', { name, password });
      for (const role of new Set([name, ...roles]))
        await call('UserGrantRole', { user: name, role });
      await call('AuthEnable', {});
      keepToken((await call('Authenticate', { name, password })).token);
    },
  });
}

export function askToDisable(): void {
  ask({
    title: t.authOff,
    body: <p>{t.authIsOff}</p>,
    word: 'auth',
    action: t.authOff,
    command: 'etcdctl auth disable',
    run: () => call('AuthDisable', {}).then(() => keepToken('')),
  });
}
