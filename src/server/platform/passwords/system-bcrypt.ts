/** bcrypt from the system's libxcrypt, which needs no warm-up, and half the CPU time of JavaScript. */
import { timingSafeEqual } from 'node:crypto';
import { libraryFunction } from '../libc.ts';
import { newSalt, type PasswordResult, type PasswordTask } from './password-tasks.ts';

const CRYPT = 'const char *crypt_rn(const char *, const char *, void *, int)';
/** The size of `struct crypt_data`. */
const DATA_BYTES = 32_768;
/** Costs up to 12, which take less than a second: a stop cannot interrupt the call. */
const SETTING = /^\$2[aby]\$(0[4-9]|1[0-2])\$[./0-9A-Za-z]{22}/;
/** A C string ends at a NUL, and lone surrogates have no agreed encoding. */
const NOT_FOR_C = /[\0\p{Cs}]/u;

/** Blocks the calling thread. Undefined if the library is missing, or does not support the task. */
export function runWithSystemBcrypt(task: PasswordTask): PasswordResult | undefined {
  const setting = task.kind === 'check' ? task.hash : newSalt(task.cost);
  if (!SETTING.test(setting) || NOT_FOR_C.test(task.password)) return undefined;
  const crypt = libraryFunction('libcrypt.so.1', CRYPT);
  const hash = crypt?.(task.password, setting, new Uint8Array(DATA_BYTES), DATA_BYTES);
  if (typeof hash !== 'string') return undefined;
  if (task.kind === 'hash') return hash;
  const [found, stored] = [Buffer.from(hash), Buffer.from(task.hash)];
  return found.length === stored.length && timingSafeEqual(found, stored);
}
