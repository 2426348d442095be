/** The kinds of run. Each name but `plain` is a flag of `npm run sim`. */
import { simulateAuth } from './cluster/auth-simulation.ts';
import { simulateOperator } from './cluster/operator-simulation.ts';
import { simulateSelfHealing } from './cluster/self-healing-simulation.ts';
import { simulate } from './cluster/simulation.ts';
import { simulateDisaster } from './disaster/disaster-simulation.ts';
import { simulateFailover } from './failover/failover-simulation.ts';
import { simulateLiveness } from './liveness/liveness-simulation.ts';
import { simulateRedirection } from './redirect/redirect-simulation.ts';

export const PRESETS = {
  plain: simulate,
  auth: simulateAuth,
  'self-healing': simulateSelfHealing,
  operator: simulateOperator,
  liveness: simulateLiveness,
  failover: simulateFailover,
  redirect: simulateRedirection,
  disaster: simulateDisaster,
};

export type Preset = keyof typeof PRESETS;
