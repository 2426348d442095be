/** Reads the flags of distributed tracing. */
import { ConfigError } from './errors.ts';
import type { FlagValues } from './flag-table.ts';

export interface TracingConfig {
  /** Address, `host:port`, of a collector that speaks OTLP over gRPC, without TLS. */
  readonly address: string;
  readonly serviceName: string;
  /** Id of this instance in traces; empty for none. */
  readonly instanceId: string;
  /** Of the requests that are not already part of a trace, how many per million start one. */
  readonly samplingRate: number;
}

const SAMPLING_RATE_MAX = 1_000_000;

/** The settings of tracing; undefined when it is off. Throws CONFIG_INVALID. */
export function tracingConfig(values: FlagValues): TracingConfig | undefined {
  if (!values['enable-distributed-tracing']) return undefined;
  const samplingRate = values['distributed-tracing-sampling-rate'];
  if (samplingRate < 0) throw invalid('tracing sampling rate must be positive');
  if (samplingRate > SAMPLING_RATE_MAX) {
    throw invalid(`tracing sampling rate must be less than ${SAMPLING_RATE_MAX}`);
  }
  return {
    address: values['distributed-tracing-address'],
    serviceName: values['distributed-tracing-service-name'],
    instanceId: values['distributed-tracing-instance-id'],
    samplingRate,
  };
}

function invalid(why: string): ConfigError {
  // The typo is in etcd's message too.
  const message = `distributed tracing configurition is not valid: (${why})`;
  return new ConfigError('CONFIG_INVALID', message);
}
