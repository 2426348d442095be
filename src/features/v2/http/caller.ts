/** Authenticates v2 API requests and checks permissions. */
import type { IncomingMessage } from 'node:http';
import { originOf } from '../../../server/net/connection-origin.ts';
import { GUEST_NAME, permits, ROOT_NAME } from '../auth-records.ts';
import type { TreeAuth } from '../tree-auth.ts';

/** The caller's role names; undefined for invalid credentials. */
export type CallerRoles = readonly string[] | undefined;

export interface Access {
  /** The key as it was sent. */
  readonly key: string;
  readonly isWrite: boolean;
  readonly isRecursive: boolean;
}

export class V2Callers {
  readonly #auth: TreeAuth;
  readonly #trustsCommonNames: boolean;

  constructor(auth: TreeAuth, options: { readonly trustsCommonNames: boolean }) {
    this.#auth = auth;
    this.#trustsCommonNames = options.trustsCommonNames;
  }

  /** Whether the caller may access a key. The replica must have loaded. */
  async mayUse(request: IncomingMessage, { key, isWrite, isRecursive }: Access): Promise<boolean> {
    if (!this.#auth.isEnabled) return true;
    const roles = await this.#rolesOf(request);
    return (roles ?? []).some((name) => {
      const { read = null, write = null } = this.#auth.role(name)?.permissions.kv ?? {};
      return permits(isWrite ? write : read, key, isRecursive);
    });
  }

  /** Whether the caller may manage members, users and roles. */
  async isRoot(request: IncomingMessage): Promise<boolean> {
    await this.#auth.loaded();
    if (!this.#auth.isEnabled) return true;
    return (await this.#rolesOf(request))?.includes(ROOT_NAME) ?? false;
  }

  async #rolesOf(request: IncomingMessage): Promise<CallerRoles> {
    const { authorization } = request.headers;
    if (authorization !== undefined) {
      const [, encoded] = /^basic +([\w+/=-]*) *$/i.exec(authorization) ?? [];
      if (encoded === undefined) return undefined;
      const login = Buffer.from(encoded, 'base64').toString();
      const colon = login.indexOf(':');
      if (colon < 0) return undefined;
      const caller = {
        get cancelled() {
          return request.socket.destroyed;
        },
      };
      return (
        (await this.#auth.login(login.slice(0, colon), login.slice(colon + 1), caller))?.roles ??
        undefined
      );
    }
    const name = this.#trustsCommonNames ? originOf(request.socket).clientCommonName : undefined;
    const user = name === undefined ? undefined : this.#auth.user(name);
    return user === undefined ? [GUEST_NAME] : (user.roles ?? []);
  }
}
