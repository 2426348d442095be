/** Contends for one name, through the Lock or the Election service, with a new lease each time. */
import { fromLatin1, latin1 } from '../../../src/base/bytes.ts';
import * as wire from '../../../src/pb/index.ts';
import type { HolderFact } from '../check/locks.ts';
import { SimClient } from './sim-client.ts';

/** Its keys are unrecorded, since the services do not return the revisions of all their writes. */
const NAME = '_lock';
const name = fromLatin1(NAME);
const LOCK = '/v3lockpb.Lock';
const ELECTION = '/v3electionpb.Election';
const TTL_SECONDS = 3;
const HELD_MS_MAX = 600;

export class LockClient extends SimClient {
  readonly facts: HolderFact[] = [];
  #isContending = false;

  override get isIdle(): boolean {
    return super.isIdle && !this.#isContending;
  }

  protected act(): void {
    const { state, random } = this.ports;
    const lease = state.freshLease();
    this.perform({ kind: 'grant', lease, ttlSeconds: TTL_SECONDS }, (answer) => {
      if (answer === undefined) return this.next();
      this.#isContending = true;
      void (random.chance(500) ? this.#lock(lease) : this.#observeAndLead(lease)).then(() => {
        this.#isContending = false;
        this.next();
      });
    });
  }

  async #lock(lease: bigint): Promise<void> {
    const locked = await this.invoke(`${LOCK}/Lock`, wire.LockRequest.encode({ name, lease }));
    if (locked === undefined) return;
    const { key, header } = wire.LockResponse.decode(locked);
    this.#noteHolder(key, header);
    await this.#hold();
    await this.invoke(`${LOCK}/Unlock`, wire.UnlockRequest.encode({ key }));
  }

  async #observeAndLead(lease: bigint): Promise<void> {
    const request = wire.LeaderRequest.encode({ name });
    const message = (bytes: Uint8Array): void => {
      const { kv, header } = wire.LeaderResponse.decode(bytes);
      // An observer that lags receives the header of a later revision.
      this.#noteHolder(kv?.key, header, kv?.modRevision);
    };
    const stream = this.connection().stream(
      `${ELECTION}/Observe`,
      { message, ended: () => undefined },
      request,
    );
    await this.#lead(lease);
    stream.cancel();
    const successor = await this.invoke(`${ELECTION}/Leader`, request);
    if (successor === undefined) return;
    const { kv, header } = wire.LeaderResponse.decode(successor);
    this.#noteHolder(kv?.key, header);
  }

  async #lead(lease: bigint): Promise<void> {
    const value = fromLatin1(this.host.name);
    const elected = await this.invoke(
      `${ELECTION}/Campaign`,
      wire.CampaignRequest.encode({ name, lease, value }),
    );
    if (elected === undefined) return;
    const { leader } = wire.CampaignResponse.decode(elected);
    // The header of a campaign is from before its wait, so only the proclamation can be checked.
    const proclaimed = await this.invoke(
      `${ELECTION}/Proclaim`,
      wire.ProclaimRequest.encode({ leader, value }),
    );
    if (proclaimed !== undefined)
      this.#noteHolder(leader?.key, wire.ProclaimResponse.decode(proclaimed).header);
    await this.#hold();
    await this.invoke(`${ELECTION}/Resign`, wire.ResignRequest.encode({ leader }));
  }

  #hold(): Promise<void> {
    return new Promise((resolve) =>
      this.host.time.after(this.ports.random.upTo(HELD_MS_MAX), resolve),
    );
  }

  #noteHolder(
    key: Uint8Array | undefined,
    header: wire.ResponseHeader | undefined,
    from?: number,
  ): void {
    const to = header?.revision ?? 0;
    this.facts.push({
      name: NAME,
      key: key === undefined ? '' : latin1(key),
      from: from ?? to,
      to,
    });
  }
}
