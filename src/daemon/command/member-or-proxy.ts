/** Decides whether a process is a member or a proxy for the v2 API, and starts it. */
import { resolve } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import type { RunningServer } from '../../cli/run-daemon.ts';
import { ServerError } from '../../member/cluster/server-error.ts';
import type { Config } from '../../member/config/config.ts';
import { ConfigError } from '../../member/config/errors.ts';
import { previousRole, proxyDirectory } from '../../proxy/v2/role.ts';
import { DiscoveryError } from '../../server/discovery/errors.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';

/** Starts a member. The command gets this as a function, so tests run it without a real server. */
export type StartServer = (config: Config, logger: NamedLogger) => Promise<RunningServer>;

/**
 * An existing data directory decides whether the process is a member or a proxy; otherwise
 * `--proxy` does. With `--discovery-fallback=proxy`, a new member becomes a proxy if the cluster is
 * already full.
 */
export async function startMemberOrProxy(
  config: Config,
  logger: NamedLogger,
  startMember: StartServer,
): Promise<RunningServer> {
  const { dataDir, walDir, v2Proxy } = config;
  const directories = { dataDir: resolve(dataDir), walDir: walDir === '' ? '' : resolve(walDir) };
  const files = new NodeFileSystem();
  checkDataDir(dataDir, files);
  const role = previousRole(directories, files, logger);
  if (role === 'proxy' || (role === undefined && v2Proxy.mode !== 'off')) {
    return (await loadV2Proxy()).start(config, logger);
  }
  // Loaded now, since an upgrade may replace the installed files while discovery waits.
  const mayFallBack = v2Proxy.isFallback && config.discovery !== undefined;
  const fallback = mayFallBack ? await loadV2Proxy() : undefined;
  try {
    return await startMember(config, logger);
  } catch (error) {
    if (fallback === undefined || !isFull(error)) throw error;
    logger.warn('discovery cluster is full, falling back to proxy', { error });
    return fallback.start(config, logger);
  }
}

/** A file here is most likely a snapshot, on which a member cannot start directly. */
export function checkDataDir(dataDir: string, files: NodeFileSystem): void {
  if (files.stat(dataDir)?.isDirectory !== false) return;
  throw new ConfigError('CONFIG_INVALID', `--data-dir ${dataDir}: not a directory`).withHint(
    'if this file is a snapshot, restore it and start on the new directory: ' +
      `etcdutl-ts snapshot restore ${shellQuote(dataDir)} --data-dir NEW_DIRECTORY --bump-revision 1000000000 --mark-compacted`,
  );
}

export function hasRunAsProxy(dataDir: string, files: NodeFileSystem): boolean {
  return files.stat(proxyDirectory(dataDir)) !== undefined;
}

function isFull(error: unknown): boolean {
  if (!(error instanceof ServerError)) return false;
  const { cause } = error;
  return cause instanceof DiscoveryError && cause.code === 'DISCOVERY_FULL';
}

async function loadV2Proxy(): Promise<{ readonly start: StartServer }> {
  return (await import('../../proxy/v2/v2-proxy-server.ts')).V2ProxyServer;
}
