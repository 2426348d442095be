/** More seeds of the disaster simulation than `seeds/disaster.test.ts` runs. */
import { it } from 'node:test';
import { runDisasters } from '../disaster/disaster-suite.ts';

it('simulated disasters: seeds 21 to 300 -> members that serve agree, or report that they differ', () =>
  runDisasters(21, 301));
