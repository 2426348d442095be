/** Applies user and role requests to the auth store. */

import { AuthError, type AuthStore, type Identity, simpleToken } from '../../auth/index.ts';
import type { LogIndex } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import { ResponseHeader } from '../../pb/index.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { AuthRequestOf, AuthResponseOf, LoggedRequest, Outcome } from './requests.ts';

type AuthKind = keyof AuthRequestOf;

/** The store that a request is applied to, the user who made it, and the index of its entry. */
interface Context {
  readonly auth: AuthStore;
  readonly identity: Identity;
  readonly index: LogIndex;
}

type ResponseBody<Kind extends AuthKind> = Omit<AuthResponseOf[Kind], 'header'>;

interface Command<Kind extends AuthKind> {
  readonly requiresRoot: boolean;
  /** Returns the response without its header. Throws AuthError. */
  readonly apply: (request: AuthRequestOf[Kind], context: Context) => ResponseBody<Kind>;
}

/** Builds a root-only command whose response is just a header. */
function rootCommand<Kind extends AuthKind>(
  apply: (auth: AuthStore, request: AuthRequestOf[Kind]) => void,
): Command<Kind> {
  return {
    requiresRoot: true,
    apply: (request, { auth }) => {
      apply(auth, request);
      return {} as ResponseBody<Kind>;
    },
  };
}

const COMMANDS: { readonly [Kind in AuthKind]: Command<Kind> } = {
  authEnable: rootCommand((auth) => auth.enable()),
  authDisable: rootCommand((auth) => auth.disable()),
  authStatus: {
    requiresRoot: false,
    apply: (_, { auth }) => ({ enabled: auth.isEnabled, authRevision: auth.revision }),
  },
  authenticate: {
    requiresRoot: false,
    apply: ({ name, simpleToken: random }, { auth, index }) => {
      // `random` is empty with JWT auth: the member that received the login signs the token.
      const token = random === '' ? '' : simpleToken(random, index);
      auth.authenticate(name, token);
      return { token };
    },
  },
  authUserAdd: rootCommand((auth, request) => auth.addUser(request)),
  authUserGet: {
    requiresRoot: false,
    apply: ({ name }, { auth, identity }) => {
      if (name !== identity.username) checkRoot(auth, identity);
      return { roles: [...auth.rolesOf(name)] };
    },
  },
  authUserList: { requiresRoot: true, apply: (_, { auth }) => ({ users: auth.users() }) },
  authUserDelete: rootCommand((auth, { name }) => auth.deleteUser(name)),
  authUserChangePassword: rootCommand((auth, request) => auth.changePassword(request)),
  authUserGrantRole: rootCommand((auth, request) => auth.grantRole(request)),
  authUserRevokeRole: rootCommand((auth, request) => auth.revokeRole(request)),
  authRoleAdd: rootCommand((auth, { name }) => auth.addRole(name)),
  authRoleGet: {
    requiresRoot: false,
    apply: ({ role }, { auth, identity }) => {
      if (!auth.hasRole(identity.username, role)) checkRoot(auth, identity);
      return { perm: [...auth.permissionsOf(role)] };
    },
  },
  authRoleList: { requiresRoot: true, apply: (_, { auth }) => ({ roles: auth.roles() }) },
  authRoleDelete: rootCommand((auth, { role }) => auth.deleteRole(role)),
  authRoleGrantPermission: rootCommand((auth, request) => auth.grantPermission(request)),
  authRoleRevokePermission: rootCommand((auth, request) => auth.revokePermission(request)),
};

type AuthRequest = Extract<LoggedRequest, { kind: AuthKind }>;

type PasswordRequest = Extract<AuthRequest, { kind: 'authUserAdd' | 'authUserChangePassword' }>;

/** Returns bcrypt's hash in base64, the same for the same arguments. */
export type HashPassword = (password: string, entryId: string) => string;

interface AuthEntry {
  readonly index: LogIndex;
  readonly hashPassword: HashPassword;
}

export function applyAuth(
  logged: AuthRequest,
  state: ReplicatedState,
  entry: AuthEntry,
): Outcome | Steps<Outcome> {
  return hasPlaintextPassword(logged)
    ? hashAndApply(logged, state, entry)
    : outcomeOf(logged, state, entry.index);
}

/** etcd up to 3.4 wrote such entries, and a new member may replay them years later. */
function hasPlaintextPassword(logged: AuthRequest): logged is PasswordRequest {
  // etcd neither hashes nor removes a password that it will ignore.
  const setsPassword =
    logged.kind === 'authUserChangePassword' ||
    (logged.kind === 'authUserAdd' && logged.request.options?.noPassword !== true);
  return setsPassword && logged.request.password !== '' && logged.request.hashedPassword === '';
}

function* hashAndApply(
  logged: PasswordRequest,
  state: ReplicatedState,
  { index, hashPassword }: AuthEntry,
): Steps<Outcome> {
  // bcrypt is slow, so each password gets a turn of its own.
  yield;
  const hashedPassword = hashPassword(logged.request.password, `${state.cluster.id}/${index}`);
  const request = { ...logged.request, hashedPassword };
  return outcomeOf({ ...logged, request } as PasswordRequest, state, index);
}

function outcomeOf(logged: AuthRequest, state: ReplicatedState, index: LogIndex): Outcome {
  try {
    return { response: runCommand(logged.kind, logged, state, index) };
  } catch (error) {
    if (error instanceof AuthError) return { error };
    throw error;
  }
}

function runCommand<Kind extends AuthKind>(
  kind: Kind,
  { request, identity }: AuthRequest,
  { auth, store }: ReplicatedState,
  index: LogIndex,
): AuthResponseOf[Kind] {
  const { requiresRoot, apply } = COMMANDS[kind];
  if (requiresRoot) checkRoot(auth, identity);
  const body = apply(request as AuthRequestOf[Kind], { auth, identity, index });
  const header = ResponseHeader.create({ revision: store.currentRevision });
  return { ...body, header } as AuthResponseOf[Kind];
}

function checkRoot(auth: AuthStore, identity: Identity): void {
  const denial = auth.adminDenial(identity);
  if (denial !== undefined) throw denial;
}
