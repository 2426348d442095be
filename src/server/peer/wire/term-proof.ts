/** The header in which a forwarded lease request carries its `TermProof`: `<hex member ID> <term>`. */
import type { IncomingHttpHeaders } from 'node:http';
import { hexId } from '../../../member/cluster/member.ts';
import type { TermProof } from '../../../raft/index.ts';

const TERM_PROOF_HEADER = 'x-etcd-ts-term-proof';

export function termProofHeaders(proof: TermProof | undefined): Record<string, string> {
  return proof === undefined ? {} : { [TERM_PROOF_HEADER]: `${hexId(proof.from)} ${proof.term}` };
}

/** Undefined if the header is missing or invalid. */
export function parseTermProof(headers: IncomingHttpHeaders): TermProof | undefined {
  const parts = /^([\da-f]{1,16}) (\d{1,15})$/.exec(String(headers[TERM_PROOF_HEADER]));
  return parts === null ? undefined : { from: BigInt(`0x${parts[1]}`), term: Number(parts[2]) };
}
