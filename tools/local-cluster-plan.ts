/** The flags of the members of `npm run cluster`. */

/** The first two digits of each member's ports. */
const PORTS = { a: 23, b: 24, c: 25 };
const CONSOLE_FLAG = /^--?console(=(1|t|T|true|TRUE|True))?$/;

export interface ClusterPlan {
  /** `urls` is text for the user. */
  readonly members: readonly { name: string; urls: string; flags: string[] }[];
  readonly advice: string;
}

/** With `--console` among `args`, each member serves the web console on a port of its own. */
export function clusterPlan(args: readonly string[]): ClusterPlan {
  const hasConsole = args.some((argument) => CONSOLE_FLAG.test(argument));
  const all = Object.entries(PORTS).map(([name, ports]) => ({
    name,
    client: `http://127.0.0.1:${ports}79`,
    peer: `http://127.0.0.1:${ports}80`,
    page: `http://localhost:${ports}82`,
  }));
  const members = all.map(({ name, client, peer, page }) => ({
    name,
    urls: hasConsole ? `${client}, console ${page}` : client,
    flags: [
      `--name=${name}`,
      `--data-dir=${name}.etcd`,
      `--initial-cluster=${all.map((one) => `${one.name}=${one.peer}`).join()}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      ...(hasConsole ? [`--listen-console-urls=${page}`] : []),
      ...args,
    ],
  }));
  const endpoints = all.map(({ client }) => new URL(client).host).join();
  const status = `etcdctl --endpoints=${endpoints} endpoint status -w table`;
  const offer = '\nFor the web console: npm run cluster -- --console';
  return { members, advice: hasConsole ? status : status + offer };
}
