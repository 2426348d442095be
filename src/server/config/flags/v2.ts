/** Flags of the v2 API, and of the proxy for it. */
import { flag } from '../flag.ts';
import { bool, choice, inUnit, type Kind } from '../kinds.ts';

const PROXY_MODES = choice(['off', 'on', 'readonly']);

/** YAML takes the words `on` and `off` for booleans unless they have quotes. */
const proxyMode: Kind<'off' | 'on' | 'readonly'> = {
  ...PROXY_MODES,
  fromYaml: (value) =>
    typeof value === 'boolean' ? (value ? 'on' : 'off') : PROXY_MODES.fromYaml(value),
};

export const V2_FLAGS = {
  'enable-v2': flag(bool, false, "Serve etcd's first API at /v2/, kept in the keys of this one."),
  proxy: flag(
    proxyMode,
    'off',
    'Be no member, but pass HTTP requests on to members: off, on, or readonly for GET alone.',
  ),
  'proxy-failure-wait': flag(
    inUnit('milliseconds'),
    5_000,
    'Time that the proxy leaves out a member that it cannot reach, in milliseconds.',
  ),
  'proxy-refresh-interval': flag(
    inUnit('milliseconds'),
    30_000,
    'Time between two questions of the proxy for the members, in milliseconds.',
  ),
  'proxy-dial-timeout': flag(
    inUnit('milliseconds'),
    1_000,
    'Time that a member has to accept a connection of the proxy, in milliseconds; 0: no limit.',
  ),
  'proxy-write-timeout': flag(
    inUnit('milliseconds'),
    5_000,
    'Time that a member has to take what the proxy sends, in milliseconds; 0: no limit.',
  ),
  'proxy-read-timeout': flag(
    inUnit('milliseconds'),
    0,
    'Longest silence of a member in an answer, in milliseconds; 0, as watches need it: no limit.',
  ),
} as const;
