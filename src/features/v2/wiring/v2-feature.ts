/** Runs the v2 API, and reopens it after a state repair. Loaded only with `--enable-v2`. */
import type { RequestListener } from 'node:http';
import { failureOf } from '../../../member/api/rpc-errors.ts';
import { sendText } from '../../../server/http/responses.ts';
import { realClock, realScheduler } from '../../../server/platform/real-ports.ts';
import type { Row } from '../../../v2/index.ts';
import type { Feature, FeatureHost } from '../../feature.ts';
import { type OpenedV2, openV2, type V2Options } from './open-v2.ts';
import { v2Series } from './v2-series.ts';

export function openV2Api(
  { config, member, transport, logger: serverLogger }: FeatureHost,
  { passwords, pendingV2Rows }: Pick<V2Options, 'passwords' | 'pendingV2Rows'>,
): Feature & { readonly serve: RequestListener } {
  const logger = serverLogger.named('v2');
  const open = (rows: readonly Row[]): OpenedV2 => {
    if (config.autoCompactionRetention === undefined) {
      logger.warn('v2 API writes add key history, which fills the quota unless it is compacted', {
        hint: 'set --auto-compaction-retention=1h',
      });
    }
    return openV2({
      member,
      passwords,
      pendingV2Rows: rows,
      logger,
      peers: transport.meters,
      clock: realClock,
      scheduler: realScheduler,
      trustsCommonNames: config.clientTls?.clientCertAuth ?? false,
    });
  };
  let opened: OpenedV2 | undefined;
  let rows = pendingV2Rows;
  // The v2 tree is a copy of the state, so it is discarded and rebuilt if that has diverged.
  const follow = (serves: boolean): void => {
    opened?.stop();
    opened = serves ? open(rows) : undefined;
    if (serves) rows = [];
  };
  // A member can start with a verdict.
  follow(!member.health.stateCondition.rejectsClients);
  member.events.servingChanged.observe(follow);
  return {
    metrics: v2Series(() => opened?.tree.replica),
    serve: (request, response) => {
      if (opened === undefined) sendText(response, 503, `${failureOf('API_REPAIRING').message}\n`);
      else opened.api.serve(request, response);
    },
    endCalls: () => opened?.stop(),
  };
}
