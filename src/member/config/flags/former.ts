/** Legacy flags that etcd had up to 3.3, with their value types and YAML keys. */
import { bool, commaStrings, type Kind, text } from '../kinds.ts';

interface FormerFlag {
  readonly kind: Kind<unknown>;
  /** The YAML key. Defaults to the flag's name; false if the flag has no key. */
  readonly yaml?: string | false;
}

/** `former-flags.ts` translates these to current flags. */
export const FORMER_FLAGS = {
  addr: { kind: text, yaml: false },
  'bind-addr': { kind: text, yaml: false },
  'ca-file': { kind: text, yaml: 'client-transport-security.ca-file' },
  debug: { kind: bool },
  'experimental-enable-v2v3': { kind: text },
  'experimental-grpc-addr': { kind: text, yaml: false },
  'experimental-v3demo': { kind: bool, yaml: false },
  'log-package-levels': { kind: text },
  'peer-addr': { kind: text, yaml: false },
  'peer-bind-addr': { kind: text, yaml: false },
  'peer-ca-file': { kind: text, yaml: 'peer-transport-security.ca-file' },
  peers: { kind: text, yaml: false },
  'peers-file': { kind: text, yaml: false },
} as const satisfies Readonly<Record<string, FormerFlag>>;

export type FormerFlagName = keyof typeof FORMER_FLAGS;

/** etcd 3.3's `--log-output` is a string in YAML, whereas `log-outputs` is a list. */
export const LOG_OUTPUT: Kind<readonly string[]> = commaStrings;
