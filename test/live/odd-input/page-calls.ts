/** Requests for the pages of every listener, and one request with each known header. */
import { type DebugPorts, debugRoutes } from '../../../src/server/http/debug/debug-routes.ts';
import {
  type MonitoringPorts,
  monitoringRoutes,
} from '../../../src/server/http/monitoring-routes.ts';
import { anyMember, type CallKind, type Listeners, SLOW } from './call-kind.ts';
import { type Draw, isOdd } from './draw.ts';
import type { Listener } from './exchange.ts';
import { HEADER_NAMES, httpRequest, withOddHeader } from './odd-http.ts';
import { oddText, percentEncoded } from './odd-values.ts';

// The tables use their dependencies only when they serve a request.
const MONITORING = monitoringRoutes({} as MonitoringPorts).map(([path]) => path);
const DEBUG = debugRoutes({ profiler: {}, calls: {} } as DebugPorts).map(([path]) => path);

const QUERY = {
  serializable: 'true',
  exclude: 'NOSPACE',
  verbose: '',
  seconds: '0.01',
  ticket: 'a',
};

const REJECTIONS: Readonly<Record<string, RegExp>> = {
  '/snapshot': /Invalid download ticket/,
  // With auth, as in etcd.
  '/proxy/health': /user name is empty/,
};

type Target = (draw: Draw, listeners: Listeners) => Listener;

const PAGES: readonly (readonly [via: string, paths: readonly string[], to: Target])[] = [
  ['pages', [...MONITORING, ...DEBUG, '/version'], (draw, all) => anyMember(draw, all).client],
  ['pages', MONITORING, (draw, all) => anyMember(draw, all).metrics],
  ['console', ['/', '/snapshot'], (draw, all) => anyMember(draw, all).console],
  [
    'gRPC proxy',
    ['/health', '/metrics', '/proxy/health', '/proxy/metrics'],
    (_, all) => all.grpcProxy,
  ],
  ['v2 proxy', ['/metrics', '/v2/config/local/proxy'], (_, all) => all.v2Proxy],
];

export function pageCalls(): CallKind[] {
  const pages = PAGES.flatMap(([via, paths, to]) =>
    paths.map(
      (path): CallKind => ({
        subject: `GET ${path}`,
        via,
        rejection: REJECTIONS[path],
        share: /pprof\/(profile|heap)|metrics/.test(path) ? SLOW : 400,
        generate: (draw, all) => {
          const content = { method: 'GET', target: `${path}?${query(draw)}` };
          return httpRequest(draw, to(draw, all), {
            ...content,
            mayWait: path.endsWith('profile') && draw.oddness > 0,
          });
        },
      }),
    ),
  );
  return [...pages, ...HEADER_NAMES.flatMap(headerCalls)];
}

function query(draw: Draw): string {
  const valueOf = (usual: string): string =>
    isOdd(draw) ? percentEncoded(oddText(draw.random)) : usual;
  return Object.entries(QUERY)
    .map(([name, usual]) => `${name}=${valueOf(usual)}`)
    .join('&');
}

function headerCalls(name: string): CallKind[] {
  return (['HTTP/1.1', 'HTTP/2'] as const).map((protocol) => ({
    subject: `${protocol} headers`,
    via: 'headers',
    hasOneMistake: true,
    share: protocol === 'HTTP/2' ? 1000 : 500,
    generate: (draw, all) => {
      const { client, peer, console, metrics } = anyMember(draw, all);
      const requests: (readonly [Listener, string, string])[] = [
        [client, 'POST', '/v3/maintenance/status'],
        [client, 'PUT', '/v2/keys/header'],
        [client, 'GET', '/version'],
        [peer, 'GET', '/version'],
        [console, 'GET', '/'],
        [metrics, 'GET', '/livez'],
        [all.grpcProxy, 'GET', '/proxy/health'],
        [all.v2Proxy, 'PUT', '/v2/keys/header'],
      ];
      const [to, method, target] = draw.random.pick(
        requests.filter(([{ lacksHttp2 }]) => protocol !== 'HTTP/2' || lacksHttp2 !== true),
      );
      const body = method === 'GET' ? '' : '{}';
      return withOddHeader(draw, httpRequest(draw, to, { method, target, body, protocol }), name);
    },
  }));
}
