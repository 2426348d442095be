/** Runs the v2 API, if `--enable-v2` is set, and reopens it after a state repair. */

import type { ServingParts } from '../../../daemon/start/service-dependencies.ts';
import { failureOf } from '../../../member/api/rpc-errors.ts';
import type { PasswordChecks } from '../../../member/authn/password-checks.ts';
import type { Config } from '../../../member/config/config.ts';
import { sendText } from '../../../server/http/responses.ts';
import { realClock, realScheduler } from '../../../server/platform/real-ports.ts';
import type { Row } from '../../../v2/index.ts';
import type { OpenedV2 } from './open-v2.ts';

type V2Parts = Pick<ServingParts, 'code' | 'member' | 'transport' | 'pendingV2Rows' | 'logger'>;

export class V2Service {
  readonly #config: Config;
  readonly #parts: V2Parts;
  readonly #passwords: PasswordChecks;
  #opened: OpenedV2 | undefined;

  constructor(config: Config, parts: V2Parts, passwords: PasswordChecks) {
    this.#config = config;
    this.#parts = parts;
    this.#passwords = passwords;
    this.#opened = this.#open(parts.pendingV2Rows);
  }

  get tree(): OpenedV2['tree'] | undefined {
    return this.#opened?.tree;
  }

  readonly serve: OpenedV2['api']['serve'] = (request, response) => {
    if (this.#opened === undefined)
      sendText(response, 503, `${failureOf('API_REPAIRING').message}\n`);
    else this.#opened.api.serve(request, response);
  };

  /** The v2 tree is a copy of the state, so it is discarded and rebuilt if that has diverged. */
  setServing(serves: boolean): void {
    this.stop();
    this.#opened = serves ? this.#open([]) : undefined;
  }

  stop(): void {
    this.#opened?.stop();
  }

  #open(pendingV2Rows: readonly Row[]): OpenedV2 | undefined {
    const { code, member, transport } = this.#parts;
    if (code.v2 === undefined) return undefined;
    const logger = this.#parts.logger.named('v2');
    if (this.#config.autoCompactionRetention === undefined) {
      logger.warn('v2 API writes add key history, which fills the quota unless it is compacted', {
        hint: 'set --auto-compaction-retention=1h',
      });
    }
    return code.v2.openV2({
      member,
      passwords: this.#passwords,
      pendingV2Rows,
      logger,
      peers: transport.meters,
      clock: realClock,
      scheduler: realScheduler,
      trustsCommonNames: this.#config.clientTls?.clientCertAuth ?? false,
    });
  }
}
