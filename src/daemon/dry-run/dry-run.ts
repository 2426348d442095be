/** `etcd-ts dry-run FLAGS`: whether a member would start. It writes nothing. */
import type { CommandHost, Ending } from '../../cli/command-host.ts';
import type { MemberVersions } from '../../member/cluster/versions.ts';
import type { Config } from '../../member/config/config.ts';
import { checkIgnoredPassword } from '../../member/config/ignored/protections.ts';
import { loadConfig, type RunInvocation } from '../../member/config/load-config.ts';
import { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { checkDataDir, hasRunAsProxy } from '../command/member-or-proxy.ts';
import type { Prepared } from '../start/prepare.ts';
import { checkSidecar, hasSidecar } from '../start/sidecar.ts';
import { checkAddresses } from './check-addresses.ts';
import {
  checkClusterWideSettings,
  checkPeers,
  checkVersion,
  currentVersion,
} from './check-cluster.ts';
import { checkData, type EtcdData } from './check-data.ts';
import { checkFiles, checkPermissions } from './check-files.ts';
import { checkMembership, checkSameSettings, runningMembers } from './check-identity.ts';
import { checkNewMember } from './check-new-member.ts';
import { ReadOnlyFiles } from './live-files.ts';
import { Report } from './report.ts';

const USAGE = `Usage: etcd-ts dry-run [the member's flags]

Checks whether etcd-ts would start with these flags, the ETCD_* variables and the configuration file.
Run it as the member's user; etcd may be running. It lists what it did not check.
Exits with 1 if there is an error, and else with 0.
`;

const TOOLS =
  'tools: scripts or sidecars that read member/snap/db, which is missing while etcd-ts runs, and after a crash';
const PROXIED = 'proxy: the members behind it';
const ROLLBACK =
  "rollback: that you have saved a snapshot, and kept the previous release's programs";
const SURROUNDINGS =
  'service: the user, writable paths and memory limit of a unit or container, unless this runs inside it';

/** `host.argv` has the member's flags. */
export async function dryRun(host: CommandHost): Promise<Ending> {
  const report = new Report(host.print);
  const invocation = await report.check('settings', () => loadConfig(host));
  if (invocation !== undefined && invocation.asks !== 'run') {
    host.print(USAGE);
    return { code: 0 };
  }
  if (invocation !== undefined) await checkMember(invocation, report);
  report.end();
  return { code: report.errors === 0 ? 0 : 1 };
}

async function checkMember({ config, notices }: RunInvocation, report: Report): Promise<void> {
  report.ok('settings: valid');
  for (const { level, message, fields } of notices)
    if (level === 'warn') report.warn(`settings: ${message}`, fields);
  const prepared = await checkFiles(config, report);
  await report.check('permissions', () => checkPermissions(config, report));
  await report.check('settings', () => checkSidecar(config));
  await report.check('listen URLs', () => checkAddresses(config, report));
  const found = await report.check('data', () => {
    checkDataDir(config.dataDir, new ReadOnlyFiles());
    return config.v2Proxy.mode === 'off' ? checkData(config, report) : undefined;
  });
  const data = typeof found === 'object' ? found : undefined;
  await report.check(
    found === undefined ? 'settings, unless authentication is already enabled' : 'settings',
    () => checkIgnoredPassword(config.ignored, data?.isAuthEnabled === true),
  );
  if (data !== undefined) checkSameSettings(config, data, report);
  const reported =
    prepared && config.v2Proxy.mode === 'off'
      ? await checkCluster({ ...prepared, config }, found, report)
      : [];
  if (data !== undefined || reported.length > 0)
    checkVersion(currentVersion(data?.membership.version, reported), config, report);
  await report.check('settings', () => checkClusterWideSettings(config, data, report));
  listOutOfReach(config, report);
}

/** Returns the versions that the members report. */
async function checkCluster(
  prepared: Prepared,
  found: EtcdData | 'empty' | undefined,
  report: Report,
): Promise<MemberVersions[]> {
  const { config, dialTls } = prepared;
  const remote = new HttpRemoteCluster(dialTls);
  if (typeof found === 'object') {
    await checkMembership(config, found, remote, report);
    const { members } = found.membership;
    return members.length > 1 ? checkPeers(members, { config, data: found, remote }, report) : [];
  }
  if (found === 'empty') {
    // A node that has fallen back to the v2 proxy stays one, even without `--proxy`.
    if (hasRunAsProxy(config.dataDir, new ReadOnlyFiles())) {
      report.skip(PROXIED);
      return [];
    }
    const others = await report.check('new member', () => checkNewMember(prepared, report));
    return checkPeers(others ?? [], { config, data: undefined, remote }, report);
  }
  const members = await runningMembers(config, remote);
  if (members.length === 0)
    report.skip('cluster: its members and its version, since this member is not running');
  return checkPeers(members, { config, data: undefined, remote }, report);
}

function listOutOfReach(config: Config, report: Report): void {
  report.skip(SURROUNDINGS);
  if (config.v2Proxy.mode !== 'off') {
    report.skip(PROXIED);
    return;
  }
  report.skip('network: whether peers and clients reach the advertised URLs, and are admitted');
  if (config.initialCorruptCheck || config.selfHealing.autoRejoin)
    report.skip("state: the comparison with the other members' state");
  if (config.backup !== undefined) report.skip('backup: its location and credentials');
  report.skip(ROLLBACK);
  if (hasSidecar(config))
    report.note(
      "tools: member/snap/db will be a stub, which Gardener's etcd-backup-restore accepts",
    );
  else report.skip(TOOLS);
}
