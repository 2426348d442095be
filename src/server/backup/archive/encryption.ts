/** Encryption of backups in the age format. The library is loaded only when keys are given. */
import { CodedError } from '../../../base/coded-error.ts';
import { messageOf } from '../../../base/error-text.ts';
import { BackupError } from './backup-error.ts';
import type { Chunks } from './store.ts';

type Stream = ReadableStream<Uint8Array>;

/** Rejects with BACKUP_REJECTED, and never quotes the text: it may be a private key. */
export async function checkRecipients(recipients: readonly string[]): Promise<void> {
  if (recipients.length > 0) await encrypterFor(recipients);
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

/** Passes `content` through unchanged if there are no recipients. */
export async function* encrypt(
  content: Chunks,
  recipients: readonly string[],
): AsyncIterable<Uint8Array> {
  if (recipients.length === 0) return yield* content;
  const encrypter = await encrypterFor(recipients);
  yield* transform(content, (stream) => encrypter.encrypt(stream));
}

/** The private keys in an identity file, as `age-keygen` writes it. Rejects with BACKUP_REJECTED. */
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

/** Rejects with BACKUP_REJECTED without the right key, with BACKUP_DAMAGED, and with the errors of `content`. */
export async function* decrypt(
  content: Chunks,
  identities: readonly string[],
  name: string,
): AsyncIterable<Uint8Array> {
  if (identities.length === 0)
    throw new BackupError('BACKUP_REJECTED', `${name} is encrypted: give --age-identity`);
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

/** When this generator has finished, no read of `content` is in flight. */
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
