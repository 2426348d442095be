/** Users, roles and their permissions. */
import { KeyRound, Plus, Shield, Trash, UserMinus, X } from 'lucide';
import { useEffect, useRef, useState } from 'preact/hooks';
import { call } from '../../api/calls.ts';
import { hasLeader, mayAdminister, session } from '../../api/session.ts';
import { useLoad } from '../../api/use-load.ts';
import { textOf, typed, visible } from '../../bytes/text.ts';
import { href, route } from '../../frame/route.ts';
import type { ActionList } from '../../parts/actions.ts';
import { Callout } from '../../parts/callout.tsx';
import { Choice, Field, submitted } from '../../parts/controls.tsx';
import { Buttons, Menu } from '../../parts/menu.tsx';
import { Empty, ForRoot, Loaded, NotOnLearner } from '../../parts/states.tsx';
import { t } from '../../texts/texts.ts';
import {
  addAction,
  askForPassword,
  askForPermission,
  askForRole,
  askToDelete,
  askToRevokePermission,
  askToRevokeRole,
  authAction,
  type Holder,
  itemOf,
} from './access-actions.tsx';
import { mayUser, permissionsOf, rangeInWords } from './permissions.ts';

const POLL_MS = 10_000;
const CHECK_MS = 3000;

/** While authentication is enabled, the server protects the root user and its role. */
const isProtected = (name: string): boolean => name === 'root' && session().isAuthEnabled;

function Role({ role, more = [] }: { role: string; more?: ActionList }) {
  const load = useLoad((stop) => permissionsOf(role, stop), [role], POLL_MS);
  const isEditable = mayAdminister() && role !== 'root';
  const subject = t.roleNamed(visible(role));
  return (
    <section class="box">
      <div class="head">
        <h2>{subject}</h2>
        <Buttons
          subject={subject}
          of={[
            isEditable && {
              label: t.grantPermission,
              icon: Plus,
              run: () => askForPermission(role),
            },
          ]}
        />
        <Menu subject={subject} of={mayAdminister() ? more : []} />
      </div>
      <Loaded of={load}>
        {(permissions) =>
          permissions.length === 0 ? (
            <p class="quiet">{t.noPermissions}</p>
          ) : (
            permissions.map((permission) => (
              <div class="head permission">
                <span class="tag">{Object.values(t.permissionTypes)[permission.permType]}</span>
                <p>{rangeInWords(permission)}</p>
                <Buttons
                  subject={`${subject}: ${rangeInWords(permission)}`}
                  of={[
                    isEditable && {
                      label: t.revoke,
                      icon: X,
                      isDanger: true,
                      run: () => askToRevokePermission(role, permission),
                    },
                  ]}
                />
              </div>
            ))
          )
        }
      </Loaded>
    </section>
  );
}

function User({ name, allRoles }: { name: string; allRoles: readonly string[] }) {
  const load = useLoad(
    async (stop) => ({
      ...(await call('UserGet', { name }, stop)),
      ...(await call('LoginMeans', { name }, stop)),
    }),
    [name],
    POLL_MS,
  );
  const isPasswordless = load.result?.data.isPasswordless === true;
  const subject = t.userNamed(visible(name));
  const revoke = (role: string): ActionList => [
    !(isProtected(name) && role === 'root') && {
      label: t.revokeRole,
      icon: UserMinus,
      isDanger: true,
      run: () => askToRevokeRole(name, role),
    },
  ];
  const more: ActionList = [
    !isPasswordless && { label: t.changePassword, icon: KeyRound, run: () => askForPassword(name) },
    !isProtected(name) && {
      label: t.deleteUser,
      icon: Trash,
      isDanger: true,
      run: () => askToDelete('user', name),
    },
  ];
  return (
    <Loaded of={load}>
      {({ roles }) => (
        <>
          <div class="head">
            <h2>{subject}</h2>
            <Buttons
              subject={subject}
              of={[
                mayAdminister() && {
                  label: t.grantRole,
                  icon: Plus,
                  run: () => askForRole(name, allRoles, roles),
                },
              ]}
            />
            <Menu subject={subject} of={mayAdminister() ? more : []} />
          </div>
          {isPasswordless && <p class="quiet">{t.passwordless}</p>}
          {roles.length === 0 && <p class="box">{t.noRoles}</p>}
          {roles.map((role) => (
            <Role key={role} role={role} more={revoke(role)} />
          ))}
        </>
      )}
    </Loaded>
  );
}

function PermissionCheck({ users }: { users: readonly string[] }) {
  const [asked, setAsked] = useState<{ given: (name: string) => string }>();
  if (asked !== undefined && !users.includes(asked.given('user'))) setAsked(undefined);
  const load = useLoad(
    async () =>
      asked &&
      mayUser(asked.given('user'), Number(asked.given('right')), typed(asked.given('key'))),
    [asked],
    CHECK_MS,
  );
  return (
    <form
      class="box"
      onSubmit={(event) => setAsked({ given: submitted(event) })}
      onInput={() => setAsked(undefined)}
    >
      <h2>{t.checkPermission}</h2>
      <div class="bar">
        <Choice
          label={t.user}
          name="user"
          options={Object.fromEntries(users.map((user) => [user, visible(user)]))}
        />
        <Choice
          label={t.permission}
          name="right"
          options={{ 0: t.permissionTypes[0], 1: t.permissionTypes[1] }}
        />
        <Field label={t.key} name="key" data-key="/" required />
        <button type="submit">{t.check}</button>
      </div>
      <div role="status">
        <Loaded of={load.error === undefined ? load : { ...load, result: undefined }}>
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
        <Buttons of={[addAction(kind)]} />
      </div>
      {names.length === 0 && <p class="quiet">{t.noneYet}</p>}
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

function UsersAndRoles({ users, roles }: { users: readonly string[]; roles: readonly string[] }) {
  const { isAuthEnabled } = session();
  const chosen = route.value.item || itemOf('user', users[0] ?? '');
  const [, kind, name = ''] = /^(user|role)\/(.+)$/s.exec(textOf(chosen) ?? '') ?? [];
  const details = useRef<HTMLDivElement>(null);
  // On a narrow screen, the details are below the lists.
  useEffect(() => {
    if (route.value.item !== '') details.current?.scrollIntoView({ block: 'nearest' });
  }, [chosen]);
  return (
    <>
      <Callout
        severity={isAuthEnabled ? 'good' : 'warn'}
        title={isAuthEnabled ? t.authIsOn : t.authIsOff}
        actions={<Buttons of={[authAction()]} />}
      >
        <p>{isAuthEnabled ? t.authOnMeans : t.authOffMeans}</p>
      </Callout>
      <div class="columns">
        <div class="stack">
          <Names kind="user" names={users} chosen={chosen} />
          <Names kind="role" names={roles} chosen={chosen} />
        </div>
        <div class="stack" ref={details}>
          {kind === 'user' && <User name={name} allRoles={roles} />}
          {kind === 'role' && (
            <Role
              role={name}
              more={[
                !isProtected(name) && {
                  label: t.deleteRole,
                  icon: Trash,
                  isDanger: true,
                  run: () => askToDelete('role', name),
                },
              ]}
            />
          )}
          {users.length > 0 && <PermissionCheck users={users} />}
        </div>
      </div>
    </>
  );
}

function Lists() {
  const load = useLoad(
    (stop) => Promise.all([call('UserList', {}, stop), call('RoleList', {}, stop)]),
    [],
    POLL_MS,
  );
  return (
    <Loaded of={load}>
      {([{ users }, { roles }]) => <UsersAndRoles users={users} roles={roles} />}
    </Loaded>
  );
}

export function AccessPage() {
  if (session().isLearner) return <NotOnLearner icon={Shield} />;
  const { isRoot, roles } = session();
  if (!hasLeader.value)
    return (
      <section class="box">
        <Empty icon={Shield} text={t.accessNeedsLeader} />
      </section>
    );
  return (
    <>
      <ForRoot what={t.managingAccess}>
        <Lists />
      </ForRoot>
      {!isRoot && roles.map((role) => <Role role={role} />)}
    </>
  );
}
