/** Reads the flags about logs. */
import { ConfigError } from './errors.ts';
import type { FlagValues } from './flag-table.ts';
import { quoted } from './go-values.ts';
import { type LogRotation, logRotation } from './log-rotation.ts';
import { choiceHint } from './value-hints.ts';

/** Levels of zap, from the least severe. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** The output that stands for systemd's journal. */
export const JOURNAL = 'systemd/journal';

export type AuditScope = 'all' | 'changes';

export interface AuditLogOptions {
  readonly path: string;
  readonly scope: AuditScope;
  readonly rotation: LogRotation;
}

export interface LogOptions {
  readonly logLevel: LogLevel;
  readonly logFormat: 'json' | 'console';
  /**
   * Distinct log destinations: `stderr`, `stdout` and file paths, or only {@link JOURNAL}. If
   * empty, nothing is logged.
   */
  readonly logOutputs: readonly string[];
  /** Rotation of the single file in `logOutputs`; undefined if rotation is disabled. */
  readonly logRotation: LogRotation | undefined;
  /** The audit log, which has one line per client request; undefined if it is disabled. */
  readonly auditLog: AuditLogOptions | undefined;
}

const LOGGER_HINT = 'expected zap';

/** Reads the logging flags; throws CONFIG_INVALID or CONFIG_REFUSED. */
export function checkLogOptions(values: FlagValues): LogOptions {
  const { logger } = values;
  if (logger === 'capnslog') throw invalid('--logger=capnslog is removed in v3.5', LOGGER_HINT);
  if (logger !== 'zap') throw invalid(`unknown logger option ${quoted(logger)}`, LOGGER_HINT);
  const { 'audit-log-path': auditPath, 'log-rotation-config-json': rotation } = values;
  return {
    logLevel: level(values['log-level']),
    logFormat: format(values['log-format']),
    logOutputs: outputs(values['log-outputs'], values['enable-log-rotation']),
    logRotation: values['enable-log-rotation'] ? logRotation(rotation) : undefined,
    auditLog:
      auditPath === ''
        ? undefined
        : { path: auditPath, scope: values['audit-log-scope'], rotation: logRotation(rotation) },
  };
}

function level(given: string): LogLevel {
  const name = given === '' ? 'info' : given.toLowerCase();
  const known = LOG_LEVELS.find((candidate) => candidate === name);
  if (known === undefined) {
    throw invalid(`unrecognized level: ${quoted(given)}`, choiceHint(LOG_LEVELS, given));
  }
  return known;
}

function format(given: string): 'json' | 'console' {
  if (given === '' || given === 'json') return 'json';
  if (given === 'console') return 'console';
  throw invalid(`unknown log format: ${given}, supported values json, console`);
}

function outputs(given: readonly string[], rotation: boolean): readonly string[] {
  if (given.length > 1 && given.includes('default')) {
    throw invalid('multi logoutput for "default" is not supported yet');
  }
  if (rotation && given.filter(isFile).length !== 1) {
    throw invalid(
      '--log-outputs requires a single file path when --log-rotate-config-json is defined',
    );
  }
  if (given.includes(JOURNAL) && given.length > 1) {
    const values = `[${given.map(quoted).join(' ')}]`;
    throw invalid(
      `running with ${JOURNAL} but other '--log-outputs' values (${values}) are configured with ` +
        "'default'; override 'default' value with something else",
    );
  }
  // As in etcd, /dev/null also disables all other outputs.
  if (given.includes('/dev/null')) return [];
  const named = given.length === 0 ? ['default'] : given;
  return [...new Set(named.map((name) => (name === 'default' ? 'stderr' : name)))];
}

function isFile(output: string): boolean {
  return output !== 'default' && output !== 'stderr' && output !== 'stdout';
}

function invalid(message: string, hint?: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', message).withHint(hint);
}
