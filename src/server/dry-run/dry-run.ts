/** `etcd-ts dry-run FLAGS`: whether a member would start. It binds no port, and writes nothing. */
import type { CommandHost, Ending } from '../cli/command-host.ts';
import { checkDataDir } from '../cli/member-or-proxy.ts';
import { loadConfig, type RunInvocation } from '../config/load-config.ts';
import { checkAddresses } from './check-addresses.ts';
import { checkClusterWideSettings, checkPeers, checkVersion } from './check-cluster.ts';
import { checkData } from './check-data.ts';
import { checkFiles, checkPermissions } from './check-files.ts';
import { ReadOnlyFiles } from './live-files.ts';
import { Report } from './report.ts';

const USAGE = `Usage: etcd-ts dry-run [the member's flags]

Checks whether etcd-ts would start with these flags, the ETCD_* variables and the configuration file.
Run it as the member's user; etcd may be running. Exits with 1 if there is an error, and else with 0.
`;

const SIDECAR_WARNING =
  "tools: Gardener's etcd-backup-restore (etcd-druid) is unsupported. member/snap/db is missing after " +
  'a crash, and that sidecar then deletes the data directory. Remove any tool that checks this file before a start';

/** `host.argv` has the member's flags. */
export async function dryRun(host: CommandHost): Promise<Ending> {
  const report = new Report(host.print);
  const invocation = await report.check('settings', () => loadConfig(host));
  if (invocation !== undefined && invocation.asks !== 'run') {
    host.print(USAGE);
    return { code: 0 };
  }
  if (invocation !== undefined) await checkMember(invocation, report);
  host.print(
    report.errors === 0
      ? 'etcd-ts would start.\n'
      : 'etcd-ts would not start, or could not serve.\n',
  );
  return { code: report.errors === 0 ? 0 : 1 };
}

async function checkMember({ config, notices }: RunInvocation, report: Report): Promise<void> {
  report.ok('settings: valid');
  for (const { level, message, fields } of notices)
    if (level === 'warn') report.warn(`settings: ${message}`, fields);
  const prepared = await checkFiles(config, report);
  await report.check('permissions', () => checkPermissions(config, report));
  await report.check('listen URLs', () => checkAddresses(config, report));
  const data = await report.check('data', () => {
    checkDataDir(config.dataDir, new ReadOnlyFiles());
    return config.v2Proxy.mode === 'off' ? checkData(config, report) : undefined;
  });
  // A sidecar cannot be detected from here, and the cost of missing one is the member's data.
  if (config.v2Proxy.mode === 'off') report.warn(SIDECAR_WARNING);
  checkVersion(data?.membership.version, config, report);
  if (data !== undefined && prepared !== undefined && data.membership.members.length > 1)
    await checkPeers(data.membership.members, prepared.bootstrapPorts.remote, report);
  await report.check('settings', () => checkClusterWideSettings(config, data, report));
}
