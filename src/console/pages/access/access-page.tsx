/** Who may do what. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { call, Objection } from '../../api/calls.ts';
import { hasLeader, mayAdminister, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { textOf, typed, visible } from '../../bytes/text.ts';
import { href, route } from '../../frame/route.ts';
import { Button, Choice, Command, Field, submitted } from '../../parts/controls.tsx';
import { tellChange } from '../../parts/notice.tsx';
import { ForRoot, Loaded } from '../../parts/states.tsx';
import { t } from '../../texts/texts.ts';
import {
  askForPassword,
  askForRight,
  askForRole,
  askToAdd,
  askToDelete,
  askToDisable,
  askToEnable,
  type Holder,
  itemOf,
} from './access-actions.tsx';
import { mayUser, type Right, rangeInWords, rightsOf } from './rights.ts';

function Role({ role, children }: { role: string; children?: ComponentChildren }) {
  const load = useLoad((stop) => rightsOf(role, stop), [role]);
  const isOpen = mayAdminister() && role !== 'root';
  const revoke = async (perm: Right): Promise<void> => {
    await call('RoleRevokePermission', { role, ...perm });
    tellChange(t.done, () =>
      call('RoleGrantPermission', { name: role, perm }).then(() => tellChange(t.done)),
    );
  };
  return (
    <section class="box">
      <div class="head">
        <h2>{t.roleNamed(visible(role))}</h2>
        {isOpen && <Button act={() => askForRight(role)}>{t.grantRight}</Button>}
        {children}
      </div>
      <Loaded of={load}>
        {(rights) =>
          rights.length === 0 ? (
            <p class="quiet">{t.noRights}</p>
          ) : (
            rights.map((right) => (
              <p class="head">
                <span class="tag">{Object.values(t.rights)[right.permType]}</span>{' '}
                {rangeInWords(right)}{' '}
                {isOpen && <Button act={() => revoke(right)}>{t.revoke}</Button>}
              </p>
            ))
          )
        }
      </Loaded>
    </section>
  );
}

function User({ name, allRoles }: { name: string; allRoles: readonly string[] }) {
  const load = useLoad((stop) => call('UserGet', { name }, stop), [name]);
  const isNeeded = name === 'root' && session().isAuthEnabled;
  const revoke = async (role: string): Promise<void> => {
    await call('UserRevokeRole', { name, role });
    tellChange(t.done, () =>
      call('UserGrantRole', { user: name, role }).then(() => tellChange(t.done)),
    );
  };
  return (
    <>
      <div class="head bar">
        <h2>{t.userNamed(visible(name))}</h2>
        {mayAdminister() && (
          <>
            <Button act={() => askForRole(name, allRoles)}>{t.grantRole}</Button>
            <Button act={() => askForPassword(name)}>{t.changePassword}</Button>
            {!isNeeded && <Button act={() => askToDelete('user', name)}>{t.delete}</Button>}
          </>
        )}
      </div>
      <Loaded of={load}>
        {({ roles }) =>
          roles.length === 0 ? (
            <p class="box">{t.noRoles}</p>
          ) : (
            roles.map((role) => (
              <Role key={role} role={role}>
                {mayAdminister() && !(isNeeded && role === 'root') && (
                  <Button act={() => revoke(role)}>{t.takeRole}</Button>
                )}
              </Role>
            ))
          )
        }
      </Loaded>
    </>
  );
}

function Question({ users }: { users: readonly string[] }) {
  const [asked, setAsked] = useState<{ given: (name: string) => string }>();
  const load = useLoad(
    async () =>
      asked &&
      mayUser(asked.given('user'), Number(asked.given('right')), typed(asked.given('key'))),
    [asked],
  );
  return (
    <form
      class="box"
      onSubmit={(event) => setAsked({ given: submitted(event) })}
      onInput={() => setAsked(undefined)}
    >
      <h2>{t.question}</h2>
      <div class="bar">
        <Choice
          key={users.length}
          label={t.user}
          name="user"
          options={Object.fromEntries(users.map((user) => [user, visible(user)]))}
        />
        <Choice label={t.right} name="right" options={{ 0: t.rights[0], 1: t.rights[1] }} />
        <Field label={t.key} name="key" data-key="/" required />
        <button type="submit">{t.ask}</button>
      </div>
      <div role="status">
        <Loaded of={load}>
          {(answer) =>
            answer !== undefined && (
              <p>
                <strong>{answer}</strong>
              </p>
            )
          }
        </Loaded>
      </div>
    </form>
  );
}

function Names({
  kind,
  names,
  chosen,
}: {
  kind: Holder;
  names: readonly string[];
  chosen: string;
}) {
  return (
    <section class="box">
      <div class="head bar">
        <h2>{t.holders[kind]}</h2>
        {mayAdminister() && <Button act={() => askToAdd(kind)}>{t.add[kind]}</Button>}
      </div>
      {names.length === 0 && (
        <>
          <p class="quiet">{t.noneYet}</p>
          <Command line={`etcdctl ${kind} add NAME`} />
        </>
      )}
      {names.map((name) => (
        <a
          class="line"
          href={href('access', { item: itemOf(kind, name) })}
          aria-current={chosen === itemOf(kind, name)}
        >
          <code>{visible(name)}</code>
        </a>
      ))}
    </section>
  );
}

function Everybody({ users, roles }: { users: readonly string[]; roles: readonly string[] }) {
  const { isAuthEnabled } = session();
  const chosen = route.value.item || itemOf('user', users[0] ?? '');
  const [, kind, name = ''] = /^(user|role)\/(.+)$/s.exec(textOf(chosen) ?? '') ?? [];
  return (
    <>
      <div class={`box head bar ${isAuthEnabled ? 'good' : 'warn'}`}>
        <p>{isAuthEnabled ? t.authIsOn : t.authIsOff}</p>
        {mayAdminister() &&
          (isAuthEnabled ? (
            <Button act={askToDisable}>{t.authOff}</Button>
          ) : (
            <Button act={() => askToEnable(users)}>{t.authOn}</Button>
          ))}
      </div>
      {users.length > 0 && <Question users={users} />}
      <div class="columns">
        <div class="stack">
          <Names kind="user" names={users} chosen={chosen} />
          <Names kind="role" names={roles} chosen={chosen} />
        </div>
        <div class="stack">
          {kind === 'user' && <User name={name} allRoles={roles} />}
          {kind === 'role' && (
            <Role role={name}>
              {mayAdminister() && <Button act={() => askToDelete('role', name)}>{t.delete}</Button>}
            </Role>
          )}
        </div>
      </div>
    </>
  );
}

function Lists() {
  const load = useLoad(
    async (stop) => {
      if (!hasLeader.value) throw new Objection(t.accessNeedsLeader);
      return Promise.all([call('UserList', {}, stop), call('RoleList', {}, stop)]);
    },
    [hasLeader.value],
  );
  return (
    <Loaded of={load}>
      {([{ users }, { roles }]) => <Everybody users={users} roles={roles} />}
    </Loaded>
  );
}

export function AccessPage() {
  const { isRoot, roles } = session();
  return (
    <>
      <ForRoot what={t.holders.user}>
        <Lists />
      </ForRoot>
      {!isRoot && roles.map((role) => <Role role={role} />)}
    </>
  );
}
