/** The members of the cluster, as the server describes them. */
import type { Answered } from '../../api/wire.ts';
import { idText } from '../../bytes/text.ts';

export type ClusterFacts = Answered<'Members'>;
export type ShownMember = ClusterFacts['members'][number];

export function nameOf({ name, id }: ShownMember): string {
  return name || idText(id);
}
