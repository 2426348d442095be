/** Serves the request of `etcdutl-ts bootstrap`, after a check of the backup location. */
import type { RequestListener } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import type { Objection } from '../../features/backup/bootstrap-check.ts';
import {
  CONFIRM_EMPTY_HEADER,
  startingMemberHandler,
} from '../../server/peer/serve/starting-member.ts';
import type { Prepared } from './prepare.ts';

/** Below the command's timeout, so that it can print why it waits. */
const RESPONSE_MS = 3000;

/** The check that a start and the dry run share. Disposing of it aborts a listing in flight. */
export class BackupCheck implements Disposable {
  readonly #backup;
  #listing: Promise<Objection | undefined> | undefined;

  constructor({ config, code }: Pick<Prepared, 'config' | 'code'>) {
    const place = config.backup?.place;
    this.#backup = place && code.backup && { ...code.backup, store: code.backup.openStore(place) };
  }

  /** A listing that takes too long continues, and a later call gets its result. */
  async objection(): Promise<Objection | undefined> {
    if (this.#backup === undefined) return undefined;
    const { checkBootstrap, unlisted, store } = this.#backup;
    const slow = unlisted('it has not been listed yet');
    this.#listing ??= checkBootstrap(store);
    const result = await Promise.race([
      this.#listing,
      setTimeout(RESPONSE_MS, slow, { ref: false }),
    ]);
    if (result !== slow) this.#listing = undefined;
    return result;
  }

  [Symbol.dispose](): void {
    void this.#backup?.store.close();
  }
}

export function bootstrapHandler(
  check: BackupCheck,
  permit: () => void,
  logger: Prepared['logger'],
): RequestListener {
  let isPermitted = false;
  let logged: string | undefined;
  return startingMemberHandler('bootstrap', async ({ headers }) => {
    // The command repeats its request, and the new cluster may have begun its own backup by then.
    const isSettled = isPermitted || CONFIRM_EMPTY_HEADER in headers;
    const objection = isSettled ? undefined : await check.objection();
    if (objection === undefined) {
      isPermitted = true;
      permit();
      return '';
    }
    const { reason, isFinal } = objection;
    if (reason !== logged) logger.warn('rejected the request to create a cluster', { reason });
    logged = reason;
    return { status: isFinal ? 409 : 424, text: reason };
  });
}
