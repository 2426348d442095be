/** Fills the WAL queue of a hung disk, with writes that change nothing and are not checked. */
import { LOG_COMMANDS_MAX } from '../../../src/wal/index.ts';
import { oneKey } from '../check/span.ts';
import { wireRequest } from '../clients/wire-requests.ts';
import { TimedClient } from './timed-client.ts';

/** A member takes no more Readys once its queue is half full. */
const WRITES = 0.6 * LOG_COMMANDS_MAX;

export class BurstClient extends TimedClient {
  #sent = 0;

  protected act(): void {
    this.call(wireRequest({ kind: 'delete', span: oneKey('unused') }), () => undefined);
    if (++this.#sent < WRITES) this.next();
  }
}
