/** etcd up to 3.4 wrote passwords to the raft log in plaintext, for each member to hash. */
import { createHash } from 'node:crypto';
import { encodeBase64, hashSync } from 'bcryptjs';

/** etcd's default. The result is replicated state, so it cannot depend on `--bcrypt-cost`. */
const COST = 10;
const SALT_BYTES = 16;

/** The hash in base64. Its salt follows from `entryId`. Blocks the event loop for about 70 ms. */
export function hashLoggedPassword(password: string, entryId: string): string {
  const salt = encodeBase64(createHash('sha256').update(entryId).digest(), SALT_BYTES);
  return Buffer.from(hashSync(password, `$2a$${COST}$${salt}`)).toString('base64');
}
