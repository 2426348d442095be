/** Flags of the v2 API, and of the proxy for it. */
import { flag } from '../flag.ts';
import { bool, choice, inUnit, type Kind } from '../kinds.ts';

const PROXY_MODES = choice(['off', 'on', 'readonly']);

/** YAML parses unquoted `on` and `off` as booleans. */
const proxyMode: Kind<'off' | 'on' | 'readonly'> = {
  ...PROXY_MODES,
  fromYaml: (value) =>
    typeof value === 'boolean' ? (value ? 'on' : 'off') : PROXY_MODES.fromYaml(value),
};

export const V2_FLAGS = {
  'enable-v2': flag(
    bool,
    false,
    'Serve the v2 API at /v2/. Its keys are stored in the v3 keyspace.',
  ),
  proxy: flag(
    proxyMode,
    'off',
    'Run as a v2 proxy, which forwards HTTP requests to the cluster, instead of as a member: "off", "on", or "readonly" to forward only GET.',
  ),
  'proxy-failure-wait': flag(
    inUnit('milliseconds'),
    5_000,
    'How long the v2 proxy avoids a member after it failed to reach it, in milliseconds.',
  ),
  'proxy-refresh-interval': flag(
    inUnit('milliseconds'),
    30_000,
    'Interval at which the v2 proxy refreshes its list of members, in milliseconds.',
  ),
  'proxy-dial-timeout': flag(
    inUnit('milliseconds'),
    1_000,
    'Timeout of the v2 proxy for connecting to a member, in milliseconds. 0 disables.',
  ),
  'proxy-write-timeout': flag(
    inUnit('milliseconds'),
    5_000,
    'Timeout of the v2 proxy for sending a request to a member, in milliseconds. 0 disables.',
  ),
  'proxy-read-timeout': flag(
    inUnit('milliseconds'),
    0,
    "Timeout of the v2 proxy for receiving more of a member's response, in milliseconds. 0 disables, which long-running watches need.",
  ),
} as const;
