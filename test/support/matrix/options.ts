/** The options of the redirection matrix, and which of their combinations run. */

export const OPTIONS = {
  fault: ['short-cut', 'long-cut', 'lost-quorum', 'hung-disk', 'rolling-restart'],
  compaction: [false, true],
  route: ['one', 'two', 'three', 'balancer', 'nginx', 'etcd-proxy', 'etcd-ts-proxy'],
  login: ['none', 'password', 'jwt', 'certificate'],
  requireLeader: [false, true],
  deadline: [false, true],
  work: [
    'calls',
    'quiet-watch',
    'progress-watch',
    'busy-watch',
    'new-watches',
    'session',
    'lock',
    'election',
    'leasing',
  ],
} as const;

/** One client in one fault. */
export type Cell = { readonly [Name in keyof typeof OPTIONS]: (typeof OPTIONS)[Name][number] };

/** Each needs its own cluster. Clients with a certificate share the two that have auth enabled. */
export const CLUSTER_LOGINS = ['none', 'password', 'jwt'] as const;
export type ClusterLogin = (typeof CLUSTER_LOGINS)[number];

/** The clients that share a fault of one cluster. */
export interface Scene extends Pick<Cell, 'fault' | 'compaction'> {
  readonly cells: readonly Cell[];
}

/** Clients that redirection has once failed. They run in each round. */
const REGRESSIONS: readonly Omit<Cell, 'compaction' | 'deadline'>[] = [
  { fault: 'short-cut', work: 'quiet-watch', route: 'three', login: 'none', requireLeader: false },
  {
    fault: 'long-cut',
    work: 'quiet-watch',
    route: 'three',
    login: 'password',
    requireLeader: false,
  },
  { fault: 'long-cut', work: 'busy-watch', route: 'two', login: 'password', requireLeader: false },
  { fault: 'long-cut', work: 'calls', route: 'nginx', login: 'none', requireLeader: false },
  { fault: 'long-cut', work: 'new-watches', route: 'three', login: 'none', requireLeader: true },
  { fault: 'lost-quorum', work: 'session', route: 'one', login: 'none', requireLeader: true },
];

/** After this many rounds, each route and work has met each fault with all four kinds of context. */
export const ROUNDS_MAX = 4;

/** Each fault meets every route with every work, in one of the clusters. The other options rotate. */
export function sceneOf(round: number, fault: Cell['fault'], clusterLogin: ClusterLogin): Scene {
  const [faultAt, clusterAt] = [OPTIONS.fault.indexOf(fault), CLUSTER_LOGINS.indexOf(clusterLogin)];
  const compaction = (round + faultAt + clusterAt) % 2 === 0;
  const rotated = OPTIONS.route.flatMap((route, routeAt) =>
    OPTIONS.work.flatMap((work, workAt): Cell[] => {
      const turn = round + faultAt + routeAt + workAt;
      if (turn % CLUSTER_LOGINS.length !== clusterAt) return [];
      const context = turn + routeAt;
      const hasCertificate =
        clusterLogin !== 'none' && !isGrpcProxy(route) && (routeAt + faultAt + 2 * workAt) % 5 < 2;
      const login = hasCertificate ? 'certificate' : clusterLogin;
      const [requireLeader, deadline] = [context % 4 >= 2, context % 2 === 1];
      return [{ fault, compaction, route, login, requireLeader, deadline, work }];
    }),
  );
  const regressions = REGRESSIONS.filter(
    (cell) => cell.fault === fault && cell.login === clusterLogin,
  ).map((cell) => ({ ...cell, compaction, deadline: false }));
  return { fault, compaction, cells: [...rotated.filter(canWork), ...regressions] };
}

/**
 * With auth enabled, etcd's proxy fails these clients in front of etcd too: keep-alives get no
 * response, and a watch stays silent once a restart has invalidated its simple token.
 */
function canWork({ route, login, work, fault }: Cell): boolean {
  if (route !== 'etcd-proxy' || login === 'none' || work === 'calls') return true;
  return work.includes('watch') && !(login === 'password' && fault === 'rolling-restart');
}

export function isGrpcProxy(route: Cell['route']): boolean {
  return route === 'etcd-proxy' || route === 'etcd-ts-proxy';
}

/** The pairs of option values that no cell has. */
export function missingPairs(cells: readonly Cell[]): string[] {
  const names = Object.keys(OPTIONS) as (keyof Cell)[];
  const values = names.flatMap((name) => OPTIONS[name].map((value) => ({ name, value })));
  return values.flatMap((one, at) =>
    values
      .slice(at + 1)
      .filter(({ name }) => name !== one.name)
      .filter(
        ({ name, value }) =>
          !cells.some((cell) => cell[one.name] === one.value && cell[name] === value),
      )
      .map(({ name, value }) => `${one.name}=${one.value} ${name}=${value}`),
  );
}

export function nameOf({ work, route, login, requireLeader, deadline, compaction }: Cell): string {
  const flags = Object.entries({ requireLeader, deadline, compaction }).filter(([, isOn]) => isOn);
  return [work, `route=${route}`, `login=${login}`, ...flags.map(([name]) => name)].join(' ');
}
