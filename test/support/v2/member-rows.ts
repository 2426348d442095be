/** Writes rows to a simulated member as the v2 API does, past the checks of its v3 clients. */
import assert from 'node:assert/strict';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { proposeAsRoot, unguarded } from '../../../src/features/v2/transaction.ts';
import { StoredNode } from '../../../src/pb/index.ts';
import { AUTH_ENABLED_KEY, type Row, type TreeChanges } from '../../../src/v2/index.ts';
import type { SimMember } from '../../sim/sim-member.ts';

export async function writeRows(sim: SimMember, changes: Partial<TreeChanges>): Promise<void> {
  let isDone = false;
  proposeAsRoot(sim.member, unguarded(changes), ({ error }) => {
    assert.equal(error, undefined);
    isDone = true;
  });
  await sim.until(() => isDone);
}

export function v2AuthRow(isEnabled: boolean): Row {
  return { key: AUTH_ENABLED_KEY, value: nodeValue(String(isEnabled)) };
}

/** The value of a valid row for a file. */
export function nodeValue(text: string, fields: Partial<StoredNode> = {}): Uint8Array {
  const node = { value: fromLatin1(text), createdIndex: 4, modifiedIndex: 4, ...fields };
  return StoredNode.encode(StoredNode.create(node));
}
