/** The settings that can be reloaded at run time, and the files that they refer to. */
import { readFile } from 'node:fs/promises';
import { messageOf } from '../../base/error-text.ts';
import type { SignedTokens } from '../../member/authn/signed-tokens.ts';
import { openSignedTokens } from '../../member/authn/web-tokens.ts';
import type { Config } from '../../member/config/config.ts';
import { ConfigError } from '../../member/config/errors.ts';
import { FLAG_NAMES, type FlagName } from '../../member/config/flag-table.ts';
import { type LimitRule, readLimits } from '../../member/config/limits-file.ts';
import type { RunInvocation } from '../../member/config/load-config.ts';
import type { NamedLogger } from '../platform/logging/logger.ts';
import { realClock } from '../platform/real-ports.ts';

export interface LiveSettings {
  readonly config: Config;
  readonly signedTokens: SignedTokens | undefined;
  readonly limits: readonly LimitRule[];
}

/** Reads the JWT keys and the limits file; rejects if a file is unreadable or invalid. */
export async function openLiveSettings(config: Config, logger: NamedLogger): Promise<LiveSettings> {
  const ports = { clock: realClock, logger: logger.named('auth'), readFile };
  return {
    config,
    signedTokens: await openSignedTokens(config.tokens, ports),
    limits: await limitsOf(config),
  };
}

export async function limitsOf({ limitsFile }: Config): Promise<LimitRule[]> {
  try {
    return limitsFile === '' ? [] : await readLimits(await readFile(limitsFile));
  } catch (error) {
    throw new ConfigError('CONFIG_FILE', `--limits-file ${limitsFile}: ${messageOf(error)}`);
  }
}

/** The startup configuration `first`, with the reloadable settings taken from `next`. */
export function liveConfig(first: Config, next: Config): Config {
  const { logLevel, quotaBackendBytes, auditLog, limitsFile, leaderPriority } = next;
  const tokens = next.tokens.kind === first.tokens.kind ? next.tokens : first.tokens;
  return {
    ...first,
    logLevel,
    quotaBackendBytes,
    auditLog,
    tokens,
    limitsFile,
    leaderPriority,
  };
}

export function changedFlags(before: RunInvocation, next: RunInvocation): FlagName[] {
  return FLAG_NAMES.filter((name) => before.settings[name] !== next.settings[name]);
}

export function needsRestart(name: FlagName, first: Config, next: Config): boolean {
  if (name === 'auth-token') return first.tokens.kind !== next.tokens.kind;
  // New rotation settings apply to the audit log immediately, but not to the server log.
  if (name === 'log-rotation-config-json') return first.logRotation !== undefined;
  return ![
    'log-level',
    'quota-backend-bytes',
    'audit-log-path',
    'audit-log-scope',
    'limits-file',
    'leader-priority',
  ].includes(name);
}
