/** etcd 3.6's feature gates, the implemented ones of 3.7, and those of etcd-ts: `--feature-gates=A=true,B=false`. */
import { ConfigError } from './errors.ts';
import { quoted, readBoolean } from './go-values.ts';

interface GateSpec {
  readonly stage: 'alpha' | 'beta';
  readonly enabled: boolean;
  /** Whether the feature is implemented. If not, the gate has no effect. */
  readonly isBuilt?: true;
}

const GATES = {
  CompactHashCheck: { stage: 'alpha', enabled: false, isBuilt: true },
  DivergenceCheck: { stage: 'beta', enabled: true, isBuilt: true },
  FastLeaderConfirmation: { stage: 'beta', enabled: true, isBuilt: true },
  FastLeaseKeepAlive: { stage: 'beta', enabled: true, isBuilt: true },
  InitialCorruptCheck: { stage: 'alpha', enabled: false, isBuilt: true },
  LeaseCheckpoint: { stage: 'alpha', enabled: false, isBuilt: true },
  LeaseCheckpointPersist: { stage: 'alpha', enabled: false, isBuilt: true },
  PriorityRequest: { stage: 'alpha', enabled: false, isBuilt: true },
  RedirectClients: { stage: 'beta', enabled: true, isBuilt: true },
  SetMemberLocalAddr: { stage: 'alpha', enabled: false },
  StopGRPCServiceOnDefrag: { stage: 'alpha', enabled: false },
  TxnModeWriteWithSharedBuffer: { stage: 'beta', enabled: true },
} as const satisfies Readonly<Record<string, GateSpec>>;

export type FeatureGate = keyof typeof GATES;

export const FEATURE_GATES: readonly FeatureGate[] = Object.keys(GATES) as FeatureGate[];

/** Gates that set all gates of one stage, except those that are set explicitly. */
const STAGE_GATES: Readonly<Record<string, GateSpec['stage']>> = {
  AllAlpha: 'alpha',
  AllBeta: 'beta',
};

/** All gates with their stages and defaults, in the form that etcd's `--help` has. */
export function gateTexts(): string[] {
  const stages = Object.entries(STAGE_GATES).map(
    ([name, stage]) => [name, { stage, enabled: false }] as const,
  );
  return [...stages, ...Object.entries<GateSpec>(GATES)]
    .map(
      ([name, spec]) =>
        `${name}=true|false (${spec.stage.toUpperCase()} - default=${spec.enabled})`,
    )
    .sort();
}

/** Gates as set by the operator, by name; {@link gateEnabled} fills in the rest. */
export type GateSettings = Readonly<Record<string, boolean>>;

/** Reads `A=true,B=false`; throws CONFIG_VALUE, also for a gate that is not known. */
export function parseFeatureGates(text: string): GateSettings {
  const settings: Record<string, boolean> = {};
  for (const pair of text.split(',')) {
    if (pair === '') continue;
    const [key = '', ...rest] = pair.split('=');
    const name = key.trim();
    if (rest.length === 0) throw invalid(`missing bool value for ${name}`);
    const value = rest.join('=').trim();
    const enabled = readBoolean(value);
    if (enabled === undefined) {
      const reason = `strconv.ParseBool: parsing ${quoted(value)}: invalid syntax`;
      throw invalid(`invalid value of ${name}=${value}, err: ${reason}`);
    }
    if (!Object.hasOwn(GATES, name) && !Object.hasOwn(STAGE_GATES, name)) {
      throw invalid(`unrecognized feature gate: ${name}`);
    }
    settings[name] = enabled;
  }
  return settings;
}

/** The gate's explicit setting; else that of `AllAlpha` or `AllBeta`; else its default. */
export function gateEnabled(settings: GateSettings, gate: FeatureGate): boolean {
  const own = settings[gate];
  if (own !== undefined) return own;
  const spec: GateSpec = GATES[gate];
  const byStage = settings[spec.stage === 'alpha' ? 'AllAlpha' : 'AllBeta'];
  return byStage ?? spec.enabled;
}

/** A feature that its gate turns on or off. */
export interface GatedFeature {
  readonly name: FeatureGate;
  readonly stage: GateSpec['stage'];
  readonly isEnabled: boolean;
}

/** The gates whose features are implemented. */
export function gatedFeatures(settings: GateSettings): GatedFeature[] {
  return FEATURE_GATES.flatMap((name) => {
    const { stage, isBuilt }: GateSpec = GATES[name];
    return isBuilt === true ? [{ name, stage, isEnabled: gateEnabled(settings, name) }] : [];
  });
}

/** The unimplemented gates that are set to a non-default value. */
export function unimplementedGates(settings: GateSettings): FeatureGate[] {
  return FEATURE_GATES.filter((gate) => {
    const { enabled, isBuilt }: GateSpec = GATES[gate];
    return isBuilt === undefined && gateEnabled(settings, gate) !== enabled;
  });
}

/** Throws CONFIG_INVALID when gates contradict one another. */
export function checkFeatureGates(settings: GateSettings): void {
  if (!gateEnabled(settings, 'LeaseCheckpointPersist')) return;
  if (gateEnabled(settings, 'LeaseCheckpoint')) return;
  throw new ConfigError(
    'CONFIG_INVALID',
    'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint',
  );
}

function invalid(message: string): ConfigError {
  return new ConfigError('CONFIG_VALUE', message);
}
