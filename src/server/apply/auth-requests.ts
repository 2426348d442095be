/** Applies requests about users and roles: changes the auth store and gives the outcome. */

import { AuthError, type AuthStore, type Identity, simpleToken } from '../../auth/index.ts';
import type { LogIndex } from '../../base/ids.ts';
import { ResponseHeader } from '../../pb/index.ts';
import { UnsupportedEntryError } from './entry-errors.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { AuthRequestOf, AuthResponseOf, LoggedRequest, Outcome } from './requests.ts';

type AuthKind = keyof AuthRequestOf;

/** The store that a request is applied to, the user who made it, and the index of its entry. */
interface Context {
  readonly auth: AuthStore;
  readonly identity: Identity;
  readonly index: LogIndex;
}

type Done<Kind extends AuthKind> = Omit<AuthResponseOf[Kind], 'header'>;

interface Command<Kind extends AuthKind> {
  /** Whether only root may do it. */
  readonly isForRoot: boolean;
  /** Gives the response but for its header. Throws AuthError. */
  readonly apply: (request: AuthRequestOf[Kind], context: Context) => Done<Kind>;
}

/** A command for root alone whose response has nothing but a header. */
function change<Kind extends AuthKind>(
  apply: (auth: AuthStore, request: AuthRequestOf[Kind]) => void,
): Command<Kind> {
  return {
    isForRoot: true,
    apply: (request, { auth }) => {
      apply(auth, request);
      return {} as Done<Kind>;
    },
  };
}

const COMMANDS: { readonly [Kind in AuthKind]: Command<Kind> } = {
  authEnable: change((auth) => auth.enable()),
  authDisable: change((auth) => auth.disable()),
  authStatus: {
    isForRoot: false,
    apply: (_, { auth }) => ({ enabled: auth.isEnabled, authRevision: auth.revision }),
  },
  authenticate: {
    isForRoot: false,
    apply: ({ name, simpleToken: random }, { auth, index }) => {
      // No random text where the member that the client asked signs a JSON web token itself.
      const token = random === '' ? '' : simpleToken(random, index);
      auth.authenticate(name, token);
      return { token };
    },
  },
  authUserAdd: change((auth, request) => {
    checkHashed(request);
    auth.addUser(request);
  }),
  authUserGet: {
    isForRoot: false,
    apply: ({ name }, { auth, identity }) => {
      if (name !== identity.username) checkRoot(auth, identity);
      return { roles: [...auth.rolesOf(name)] };
    },
  },
  authUserList: { isForRoot: true, apply: (_, { auth }) => ({ users: auth.users() }) },
  authUserDelete: change((auth, { name }) => auth.deleteUser(name)),
  authUserChangePassword: change((auth, request) => {
    checkHashed(request);
    auth.changePassword(request);
  }),
  authUserGrantRole: change((auth, request) => auth.grantRole(request)),
  authUserRevokeRole: change((auth, request) => auth.revokeRole(request)),
  authRoleAdd: change((auth, { name }) => auth.addRole(name)),
  authRoleGet: {
    isForRoot: false,
    apply: ({ role }, { auth, identity }) => {
      if (!auth.hasRole(identity.username, role)) checkRoot(auth, identity);
      return { perm: [...auth.permissionsOf(role)] };
    },
  },
  authRoleList: { isForRoot: true, apply: (_, { auth }) => ({ roles: auth.roles() }) },
  authRoleDelete: change((auth, { role }) => auth.deleteRole(role)),
  authRoleGrantPermission: change((auth, request) => auth.grantPermission(request)),
  authRoleRevokePermission: change((auth, request) => auth.revokePermission(request)),
};

type AuthRequest = Extract<LoggedRequest, { kind: AuthKind }>;

export function applyAuth(logged: AuthRequest, state: ReplicatedState, index: LogIndex): Outcome {
  try {
    return { response: applied(logged.kind, logged, state, index) };
  } catch (error) {
    if (error instanceof AuthError) return { error };
    throw error;
  }
}

function applied<Kind extends AuthKind>(
  kind: Kind,
  { request, identity }: AuthRequest,
  { auth, store }: ReplicatedState,
  index: LogIndex,
): AuthResponseOf[Kind] {
  const { isForRoot, apply } = COMMANDS[kind];
  if (isForRoot) checkRoot(auth, identity);
  const done = apply(request as AuthRequestOf[Kind], { auth, identity, index });
  const header = ResponseHeader.create({ revision: store.currentRevision });
  return { ...done, header } as AuthResponseOf[Kind];
}

function checkRoot(auth: AuthStore, identity: Identity): void {
  const refusal = auth.adminRefusal(identity);
  if (refusal !== undefined) throw refusal;
}

/**
 * Throws UnsupportedEntryError for a password in clear. Members up to 3.4 wrote those into the log,
 * and each hashed them when it applied them, with a salt of its own: no two of them had the same
 * hash.
 */
function checkHashed({ password, hashedPassword }: Passwords): void {
  if (password !== '' && hashedPassword === '') {
    throw new UnsupportedEntryError('a plaintext password, as written by etcd 3.4 and earlier');
  }
}

interface Passwords {
  readonly password: string;
  readonly hashedPassword: string;
}
