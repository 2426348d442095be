import { defined } from '../../base/assert.ts';
import { CommandError, ExitCode } from '../../cli/cobra/flag.ts';
import { CLUSTER_VERSION } from '../../member/cluster/release.ts';
import { compareVersions, parseVersion, type Version } from '../../member/cluster/versions.ts';
import { checkMigration } from '../offline/export/check-migration.ts';
import { migrateEtcd } from '../offline/export/migrate-etcd.ts';
import {
  type MigrateOptions,
  type MigratePorts,
  migrateOwn,
} from '../offline/export/migrate-own.ts';
import { reportQuota } from '../offline/export/report-quota.ts';
import { layoutOf } from '../offline/open-data-dir.ts';
import { type Command, type CommandCall, migratePorts } from './command.ts';
import { DATA_DIR_FLAG, pathsOf, WAL_DIR_FLAG, warnOfOwner } from './data-dir-flags.ts';

export const migrateCommand: Command = {
  name: 'migrate',
  takes: ' [flags]',
  about: 'Convert the data directory of a stopped member for a given etcd version',
  flags: [
    DATA_DIR_FLAG,
    WAL_DIR_FLAG,
    {
      name: 'target-version',
      type: 'string',
      about:
        "etcd version to convert for, as X.Y, from 3.5 on (required). An etcd-ts data directory is converted in place to etcd's format; etcd keeps its v2 keys under _etcd-ts/v2/, but does not serve them at /v2/",
      isRequired: true,
    },
    {
      name: 'force',
      type: 'bool',
      about: 'Set the storage version even if the data fails the compatibility checks. Unsafe',
    },
  ],
  commands: [],
  run,
};

async function run({ flags, ports, logger }: CommandCall): Promise<void> {
  const target = parseTargetVersion(flags.text('target-version'));
  const paths = pathsOf(flags);
  const options = { paths, target, force: flags.isSet('force') };
  checkMigration(options, migratePorts(ports, logger));
  warnOfOwner(flags.text('data-dir'), logger);
  const migrate = (await layoutOf(paths, ports)) === 'etcd' ? migrateEtcd : convertOwn;
  const unlock = ports.lockWal?.(paths.wal, logger);
  try {
    await migrate(options, migratePorts(ports, logger));
    reportQuota(paths.database, migratePorts(ports, logger));
  } finally {
    unlock?.();
  }
}

/**
 * Converts an etcd-ts data directory. If the target is forced and newer than this release, converts
 * to this release first, then sets the version as for an etcd data directory.
 */
async function convertOwn(options: MigrateOptions, ports: MigratePorts): Promise<void> {
  const newest = defined(parseVersion(CLUSTER_VERSION), 'CLUSTER_VERSION must be a valid version');
  if (!options.force || compareVersions(options.target, newest) <= 0) {
    return migrateOwn(options, ports);
  }
  await migrateOwn({ ...options, target: newest }, ports);
  await migrateEtcd(options, ports);
}

/** Parses a version such as `3.6`. Throws etcdutl's error if it is invalid or below 3.5. */
export function parseTargetVersion(text: string): Version {
  const parts = text.split('.');
  if (parts.length !== 2) {
    throw badVersion(`wrong target version format, expected "X.Y", got ${JSON.stringify(text)}`);
  }
  const wrong = parts.find((part) => !/^\d+$/.test(part));
  if (wrong !== undefined) {
    const reason = `strconv.ParseInt: parsing ${JSON.stringify(wrong)}: invalid syntax`;
    throw badVersion(`failed to parse target version: ${reason}`);
  }
  const [major = 0, minor = 0] = parts.map(Number);
  if (major < 3 || (major === 3 && minor < 5)) {
    throw badVersion(`target version "${major}.${minor}" not supported. Minimal "3.5"`);
  }
  return { major, minor };
}

function badVersion(message: string): CommandError {
  return new CommandError(message, ExitCode.badArguments);
}
