/** Keys for signed tokens, as files; removed when the process ends. */
import { generateKeyPairSync, type KeyObject, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface KeyFiles {
  readonly publicKeyPath: string;
  readonly privateKeyPath: string;
}

export class TokenKeys {
  readonly dir: string = mkdtempSync(join(tmpdir(), 'etcd-ts-test-'));

  constructor() {
    process.once('exit', () => rmSync(this.dir, { recursive: true, force: true }));
  }

  rsa(modulusLength = 2048): KeyFiles {
    return this.#written(generateKeyPairSync('rsa', { modulusLength }));
  }

  ec(namedCurve: string): KeyFiles {
    return this.#written(generateKeyPairSync('ec', { namedCurve }));
  }

  ed25519(): KeyFiles {
    return this.#written(generateKeyPairSync('ed25519'));
  }

  secret(): KeyFiles {
    return { publicKeyPath: '', privateKeyPath: this.#file(randomBytes(24)) };
  }

  #written({ publicKey, privateKey }: { publicKey: KeyObject; privateKey: KeyObject }): KeyFiles {
    return {
      publicKeyPath: this.#file(publicKey.export({ type: 'spki', format: 'pem' })),
      privateKeyPath: this.#file(privateKey.export({ type: 'pkcs8', format: 'pem' })),
    };
  }

  #file(contents: string | Buffer): string {
    const path = join(this.dir, randomBytes(8).toString('hex'));
    writeFileSync(path, contents);
    return path;
  }
}
