/**
 * Reads `--log-rotation-config-json`. Its fields are those of lumberjack, the Go library that etcd
 * rotates its logs with.
 */
import { messageOf } from '../../base/error-text.ts';
import { ConfigError } from './errors.ts';

export interface LogRotation {
  /** The file is rotated before it would exceed this size. */
  readonly fileBytesMax: number;
  /** Days to keep a rotated file; 0 means no limit. */
  readonly ageDaysMax: number;
  /** Number of rotated files to keep; 0 keeps all. */
  readonly backupsMax: number;
  /** Whether the names of rotated files use local time instead of UTC. */
  readonly isLocalTime: boolean;
  readonly isCompressed: boolean;
}

const MEGABYTE = 1024 * 1024;
const FILE_MEGABYTES_DEFAULT = 100;

/** Throws CONFIG_INVALID. Keys that are not known are skipped, as in etcd. */
export function logRotation(json: string): LogRotation {
  const fields = new Map(
    Object.entries(parseObject(json)).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const count = (name: string): number => {
    const value = fields.get(name) ?? 0;
    if (Number.isSafeInteger(value)) return Math.max(0, Number(value));
    throw invalid(`${name} must be a whole number`);
  };
  const flag = (name: string): boolean => {
    const value = fields.get(name) ?? false;
    if (typeof value === 'boolean') return value;
    throw invalid(`${name} must be true or false`);
  };
  return {
    fileBytesMax: (count('maxsize') || FILE_MEGABYTES_DEFAULT) * MEGABYTE,
    ageDaysMax: count('maxage'),
    backupsMax: count('maxbackups'),
    isLocalTime: flag('localtime'),
    isCompressed: flag('compress'),
  };
}

function parseObject(json: string): object {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    const message = `improperly formatted log rotation config: ${messageOf(error)}`;
    throw new ConfigError('CONFIG_INVALID', message);
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw invalid('it must be an object');
  }
  return value;
}

function invalid(why: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', `invalid log rotation config: ${why}`);
}
