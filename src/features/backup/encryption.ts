/**
 * Encrypts and decrypts backup files in the age format. Members have only public keys (recipients);
 * private keys (identities) are needed only to restore. The library is imported on first use.
 */
import { createHash } from 'node:crypto';
import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import { BackupError } from './backup-error.ts';
import type { Chunks } from './store.ts';

type Stream = ReadableStream<Uint8Array>;

/** The private keys of these recipients can be used only through an age plugin. */
const HARDWARE_RECIPIENT = /^age1tag(?:pq)?1/;

/**
 * Rejects with BACKUP_REJECTED if a recipient is not an age public key, if age cannot encrypt to
 * them together, or if a restore could decrypt for none of them. The error gives a position, never
 * the text, which may be a private key passed by mistake.
 */
export async function checkRecipients(recipients: readonly string[]): Promise<void> {
  if (recipients.length === 0) return;
  const encrypter = await encrypterFor(recipients);
  // Only an encryption checks the set as a whole, such as for post-quantum keys beside classic ones.
  await encrypter.encrypt('').catch((error: unknown) => {
    throw new BackupError('BACKUP_REJECTED', `--backup-age-recipients: ${messageOf(error)}`);
  });
  if (recipients.every((recipient) => HARDWARE_RECIPIENT.test(recipient)))
    throw new BackupError(
      'BACKUP_REJECTED',
      '--backup-age-recipients: `etcdutl-ts restore` cannot decrypt with hardware keys (age1tag…); add a key from `age-keygen`',
    );
}

/** Identifies a set of recipients without naming them: a known public key allows forging files. */
export function hashRecipients(recipients: readonly string[]): string {
  return createHash('sha256').update(recipients.toSorted().join()).digest('hex');
}

async function encrypterFor(recipients: readonly string[]) {
  const encrypter = new (await import('age-encryption')).Encrypter();
  for (const [at, recipient] of recipients.entries()) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      throw new BackupError(
        'BACKUP_REJECTED',
        `--backup-age-recipients: item ${at + 1} is not an age public key; \`age-keygen -y <identity file>\` prints one (age1…)`,
      );
    }
  }
  return encrypter;
}

/** Encrypts so that any one of `recipients` can decrypt. Without any, passes `content` through. */
export async function* encrypt(
  content: Chunks,
  recipients: readonly string[],
): AsyncIterable<Uint8Array> {
  if (recipients.length === 0) return yield* content;
  const encrypter = await encrypterFor(recipients);
  yield* transform(content, (stream) => encrypter.encrypt(stream));
}

/**
 * Returns the private keys of an identity file as `age-keygen` writes it. Rejects with
 * BACKUP_REJECTED if it has none, or an invalid line. `path` is only for error messages.
 */
export async function parseIdentities(bytes: Uint8Array, path: string): Promise<string[]> {
  const decrypter = new (await import('age-encryption')).Decrypter();
  // PowerShell's `>` writes UTF-16.
  const text = new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : 'utf-8').decode(bytes);
  const identities: string[] = [];
  for (const [at, line] of text.split('\n').entries()) {
    const identity = line.trim();
    if (identity === '' || identity.startsWith('#')) continue;
    try {
      decrypter.addIdentity(identity);
    } catch {
      throw new BackupError(
        'BACKUP_REJECTED',
        `${path}:${at + 1}: not an age private key (AGE-SECRET-KEY-…); SSH keys, plugins and files with a passphrase are not supported`,
      );
    }
    identities.push(identity);
  }
  if (identities.length === 0)
    throw new BackupError('BACKUP_REJECTED', `${path} holds no age private key`);
  return identities;
}

/**
 * Throws BACKUP_REJECTED if no identity matches, and BACKUP_DAMAGED if the ciphertext is corrupt.
 * Coded errors of `content` pass through, so a store outage is not mistaken for corruption.
 */
export async function* decrypt(
  content: Chunks,
  identities: readonly string[],
  name: string,
): AsyncIterable<Uint8Array> {
  if (identities.length === 0)
    throw new BackupError(
      'BACKUP_REJECTED',
      `${name} is encrypted: pass the private key with --age-identity`,
    );
  const decrypter = new (await import('age-encryption')).Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  try {
    yield* transform(content, (stream) => decrypter.decrypt(stream));
  } catch (error) {
    if (error instanceof CodedError) throw error;
    throw messageOf(error).includes('no identity matched')
      ? new BackupError('BACKUP_REJECTED', `${name} is not encrypted to any key of --age-identity`)
      : new BackupError('BACKUP_DAMAGED', `failed to decrypt ${name}: ${messageOf(error)}`);
  }
}

/**
 * Pipes `content` through a web stream transformation. When this generator has finished, no read of
 * `content` is in flight, so the caller may close the source.
 */
async function* transform(
  content: Chunks,
  through: (stream: Stream) => Promise<Stream>,
): AsyncIterable<Uint8Array> {
  const source = (async function* () {
    yield* content;
  })();
  const input = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const next = await source.next();
      if (next.done === true) controller.close();
      else controller.enqueue(next.value);
    },
  });
  try {
    yield* await through(input);
  } finally {
    await source.return();
  }
}
