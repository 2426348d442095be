/** Opens and closes, in order, everything that a running member serves. */

import type { Backups } from '../../features/backup/backups.ts';
import { MemberStatusHandler } from '../../features/console/api/member-status-handler.ts';
import type { WebConsole } from '../../features/console/api/web-console.ts';
import type { SelfHealing } from '../../features/self-healing/self-healing.ts';
import { openSelfHealing } from '../../features/self-healing/wiring/self-healing-feature.ts';
import { V2Service } from '../../features/v2/wiring/v2-feature.ts';
import { failureOf } from '../../member/api/rpc-errors.ts';
import type { Config } from '../../member/config/config.ts';
import type { ReloadMeters } from '../../server/metrics-page/reload-series.ts';
import type { MemberListeners, PortHandlers } from '../../server/net/member-listeners.ts';
import type { LiveSettings } from '../../server/reload/live-settings.ts';
import type { Reloadable } from '../../server/reload/reloader.ts';
import { ClientServices } from './client-services.ts';
import { portHandlers } from './port-handlers.ts';
import type { ServingParts } from './service-dependencies.ts';

export class Serving implements Reloadable {
  readonly services: ClientServices;
  readonly selfHealing: SelfHealing;
  readonly backups: Backups | undefined;
  readonly handlers: PortHandlers;
  readonly #config: Config;
  readonly #parts: ServingParts;
  readonly #v2: V2Service;
  #statusHandler: MemberStatusHandler | undefined;
  #console: WebConsole | undefined;

  constructor(settings: LiveSettings, parts: ServingParts) {
    const { config } = settings;
    this.#config = config;
    this.#parts = parts;
    this.services = new ClientServices(settings, parts);
    this.#v2 = new V2Service(config, parts, this.services.passwords);
    parts.member.events.servingChanged.on((serves) => {
      this.services.calls.abortWhere(() => !serves, failureOf('API_REPAIRING'));
      this.#v2.setServing(serves);
    });
    this.selfHealing = openSelfHealing(config, parts);
    this.backups = parts.code.backups?.openBackups(config, parts, this.selfHealing);
    const { services, selfHealing, backups } = this;
    const opened = { services, selfHealing, backups, v2: this.#v2 };
    this.handlers = portHandlers(config, parts, opened, (name, body) =>
      this.#serveExtensionRpc(name, body),
    );
  }

  get settings(): LiveSettings {
    return this.services.settings;
  }

  get autoReload(): ReloadMeters {
    return this.services.autoReload;
  }

  use(settings: LiveSettings): Promise<void> {
    return this.services.use(settings);
  }

  /** Serves the web console if it has a listen URL. */
  openConsole(ports: MemberListeners): void {
    const code = this.#parts.code.console;
    if (code === undefined) return;
    const { table, counters, record, onHandlerError } = this.handlers;
    this.#console = new code.WebConsole({
      member: this.#parts.member,
      extensionRpc: this.#parts.extensionRpc,
      disk: this.#parts.disk,
      logger: this.#parts.logger,
      table,
      counters,
      record,
      onHandlerError,
      config: this.#config,
      callers: this.services.callers,
      calls: this.services.calls,
      peers: this.#parts.transport,
      backups: this.backups,
      statusHandler: this.#openStatusHandler(),
      connections: () => ports.connections + this.services.threads.connections,
      collect: () => this.services.threads.collect(),
    });
    ports.serveConsole(this.#console.http);
  }

  /** Terminates long-lived calls, such as watches, so that their clients fail over. */
  endCalls(): void {
    this.services.leaderWatch.stop();
    this.#v2.stop();
    this.services.calls.endAll();
  }

  /** Must be called after the listeners are closed. Resolves when the request logs are written. */
  async close(): Promise<void> {
    this.#console?.close();
    this.selfHealing.stop();
    await Promise.all([this.backups?.close(), this.services.close()]);
  }

  async #serveExtensionRpc(name: string, body: Uint8Array): Promise<Uint8Array | undefined> {
    const request = Buffer.from(body).toString();
    const text =
      this.backups?.serve(name, request) ?? (await this.selfHealing.serve(name, request));
    return text === undefined ? this.#openStatusHandler().serve(name, body) : Buffer.from(text);
  }

  #openStatusHandler(): MemberStatusHandler {
    this.#statusHandler ??= new MemberStatusHandler(this.#config, {
      member: this.#parts.member,
      disk: this.#parts.disk,
      certificates: this.#parts.certificates,
      collect: () => this.services.threads.collect(),
    });
    return this.#statusHandler;
  }
}
