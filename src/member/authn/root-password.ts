/**
 * `--root-password-file`: enables authentication before the member serves its first client, which
 * otherwise takes three etcdctl commands against a cluster that is open until the last one.
 */

import { AuthError } from '../../auth/index.ts';
import { messageOf } from '../../base/error-text.ts';
import { retry } from '../../base/retry.ts';
import {
  AuthEnableRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserGrantRoleRequest,
} from '../../pb/index.ts';
import { ServerError } from '../cluster/server-error.ts';
import { ConfigError } from '../config/errors.ts';
import type { TaskPorts } from '../runtime/task-ports.ts';
import { propose, sleep } from '../runtime/tasks/async-calls.ts';
import { PASSWORD_BYTES_MAX, type Passwords } from './passwords.ts';

const ROOT = 'root';
const RETRY_MS = 1000;

/**
 * The password in a file, without a byte order mark and the line end. Rejects with
 * CONFIG_FILE, since a misread password would lock the operator out.
 */
export async function readRootPassword(
  path: string,
  readFile: (path: string) => Promise<Uint8Array>,
): Promise<string> {
  const invalid = (reason: string): ConfigError =>
    new ConfigError('CONFIG_FILE', `--root-password-file ${path}: ${reason}`);
  const bytes = await readFile(path).catch((error: unknown) => {
    throw invalid(messageOf(error));
  });
  const password = new TextDecoder().decode(bytes).replace(/\r?\n$/, '');
  if (password === '') throw invalid('the file is empty');
  if (/[\p{Cc}\uFFFD]/u.test(password)) throw invalid('expected one line of UTF-8 text');
  if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX)
    throw invalid(`the password is longer than ${PASSWORD_BYTES_MAX} bytes`);
  return password;
}

export interface RootPasswordPorts extends Pick<TaskPorts, 'member' | 'scheduler' | 'logger'> {
  readonly passwords: Passwords;
  readonly readFile: (path: string) => Promise<Uint8Array>;
}

/**
 * Resolves when authentication is enabled, and does not even read the file if it already is. The
 * member must have applied all entries up to its own start. All members may run this at once: each
 * step can be repeated, and is denied once any member has enabled authentication. Rejects as
 * {@link readRootPassword} does.
 */
export async function enableAuth(path: string, ports: RootPasswordPorts): Promise<void> {
  const { member, scheduler, logger } = ports;
  const isEnabled = (): boolean => member.auth.isEnabled;
  if (isEnabled()) return;
  const password = await readRootPassword(path, ports.readFile);
  if (password !== password.trim())
    logger.warn('the password in --root-password-file begins or ends with a space, which is kept');
  const attempt = async (): Promise<void> => {
    if (isEnabled()) return;
    await new Promise<void>((resolve, reject) =>
      member.etcdPeers.checkAuthEnable((reason) =>
        reason === undefined ? resolve() : reject(new ServerError('SERVER_START_REFUSED', reason)),
      ),
    );
    await setUpRoot(password, ports);
    await propose(member, 'authEnable', AuthEnableRequest.create({}));
    logger.info('enabled authentication with the password of --root-password-file');
  };
  await retry(attempt, {
    pause: (ms) => sleep(scheduler, ms),
    delayMs: (error) => {
      // Another member was faster; the next attempt has nothing to do.
      if (isEnabled()) return 0;
      if (error instanceof ServerError && error.code === 'SERVER_STOPPED') return undefined;
      logger.warn('failed to enable authentication; retrying', { error });
      return RETRY_MS;
    },
  });
}

async function setUpRoot(
  password: string,
  { member, passwords }: RootPasswordPorts,
): Promise<void> {
  const user = { name: ROOT, hashedPassword: await passwords.hash(password) };
  try {
    await propose(member, 'authUserAdd', AuthUserAddRequest.create(user));
  } catch (error) {
    if (!(error instanceof AuthError && error.code === 'AUTH_USER_EXISTS')) throw error;
    // Otherwise a root with a forgotten password would become the only way in.
    await propose(member, 'authUserChangePassword', AuthUserChangePasswordRequest.create(user));
  }
  const grant = AuthUserGrantRoleRequest.create({ user: ROOT, role: ROOT });
  await propose(member, 'authUserGrantRole', grant);
}
