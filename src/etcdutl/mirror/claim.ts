/** Finds out where a mirror starts, and that the destination has no other client's keys. */
import { randomUUID } from 'node:crypto';
import { equalBytes } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { printableBytes } from '../../base/printable-bytes.ts';
import { hexId } from '../../member/cluster/member.ts';
import { type KeyValue, KVService } from '../../pb/index.ts';
import { isRpcError, MirrorError } from './errors.ts';
import { decodeState, type MirrorState } from './mirror-state.ts';
import { foreignKeyError } from './mirror-writer.ts';
import type { MirroredLeases } from './mirrored-leases.ts';
import { type Pair, visitDestination } from './passes.ts';

export interface Start {
  readonly state: MirrorState;
  /** The mod_revision of the state key, or 0. */
  readonly stateRevision: Revision;
  readonly isResumed: boolean;
}

/** `after` is the revision after which a new mirror starts; 0 for the current one. Writes no key. */
export async function findStart(
  pair: Pair,
  leases: MirroredLeases,
  { overwrites, after }: { readonly overwrites: boolean; readonly after: Revision },
): Promise<Start> {
  const { source, destination, stateKey } = pair;
  const { clusterId, revision: current } = await source.header();
  if (after > current)
    throw new MirrorError(`--rev is beyond the source's current revision, ${current}`);
  const { row, revision: checked } = await destination.get(stateKey).catch(explainDenial(stateKey));
  const found = row && stateOf(row);
  const name = `${printableBytes(source.prefix)} of cluster ${hexId(clusterId)}`;
  const own = found?.source === name && found.revision <= current ? found : undefined;
  const stateRevision = row?.modRevision ?? 0;
  const isOwn = (revision: Revision): boolean =>
    own !== undefined && (revision <= own.checked || revision === stateRevision);
  const why = own === undefined ? originText(found) : '';
  if (overwrites && own === undefined && after === 0) await checkHasKeys(pair);
  await visitDestination(pair, (rows) => {
    const foreign = rows.find(({ modRevision }) => !overwrites && !isOwn(modRevision));
    if (foreign !== undefined) throw foreignKeyError(destination.keyOf(foreign.key), why);
    return leases.adopt(rows.map(({ lease }) => lease));
  });
  const revision = own?.revision ?? (after || current);
  const state = { source: name, revision, checked, run: randomUUID() };
  return { state, stateRevision, isResumed: own !== undefined };
}

function stateOf({ key, value }: KeyValue): MirrorState {
  const state = decodeState(value);
  if (state !== undefined) return state;
  throw new MirrorError(`${printableBytes(key)} is no mirror's state; choose another --state-key`);
}

function originText(state: MirrorState | undefined): string {
  return state ? `; it was mirrored from ${state.source}, at revision ${state.revision}` : '';
}

/** An empty source is more likely a mistyped prefix or cluster than a wish to delete every key. */
async function checkHasKeys(pair: Pair): Promise<void> {
  if (!(await pair.source.isEmpty())) return;
  await visitDestination(pair, (rows) => {
    if (rows.length === 0) return;
    throw new MirrorError(
      `the source has no key under ${printableBytes(pair.source.prefix) || 'any prefix'}, so --overwrite would only delete`,
      'check --endpoints and --prefix. To empty the destination, use etcdctl del --prefix',
    );
  });
}

/**
 * Rejects if the source has the state key that was just written. The cluster IDs cannot tell, since
 * clusters with equal settings have equal IDs.
 */
export async function checkDistinct({ source, destination, stateKey }: Pair): Promise<void> {
  const [own, seen] = await Promise.all([
    destination.get(stateKey),
    source.get(stateKey).catch((error: unknown) => {
      if (!isRpcError(error, /permission denied/)) throw error;
    }),
  ]);
  if (own.row === undefined || seen?.row === undefined) return;
  if (!equalBytes(own.row.value, seen.row.value)) return;
  await destination.call(KVService.methods.DeleteRange, { key: stateKey });
  throw new MirrorError('the source and the destination are the same cluster; check --endpoints');
}

function explainDenial(stateKey: Uint8Array): (error: unknown) => never {
  return (error) => {
    if (!isRpcError(error, /permission denied/)) throw error;
    throw new MirrorError(
      `failed to read the state key ${printableBytes(stateKey)}: ${error.message}`,
      'grant --dest-user readwrite on that key, or choose another with --state-key',
    );
  };
}
