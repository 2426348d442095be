/** Every member reports its status to the consoles of its peers, also if it serves no console itself. */
import type { Server as HttpServer } from 'node:http';
import type { Feature, FeatureHost } from '../../feature.ts';
import { MemberStatusHandler, type MemberStatusPorts } from '../api/member-status-handler.ts';
import type { WebConsole, WebConsolePorts } from '../api/web-console.ts';

type Dependencies = Omit<MemberStatusPorts, 'member'> &
  Omit<WebConsolePorts, keyof FeatureHost | 'peers' | 'statusHandler'> & {
    /** Undefined without a console URL: the code is then not loaded. */
    readonly WebConsole: typeof WebConsole | undefined;
    readonly serveConsole: (http: HttpServer) => void;
  };

export interface ConsoleFeature extends Feature {
  /** Serves the console's port, if it has one. */
  listen(): void;
}

export function openConsole(host: FeatureHost, dependencies: Dependencies): ConsoleFeature {
  const ports = { ...host, ...dependencies, peers: host.transport };
  const statusHandler = new MemberStatusHandler(host.config, ports);
  let served: WebConsole | undefined;
  return {
    peerRequests: statusHandler.requests,
    listen: () => {
      if (ports.WebConsole === undefined) return;
      served = new ports.WebConsole({ ...ports, statusHandler });
      ports.serveConsole(served.http);
    },
    close: () => served?.close(),
  };
}
