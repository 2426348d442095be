/** One run: the seed draws episodes and traits, the cluster recovers after each episode, and all is checked. */

import type { Figures } from '../cluster/figures.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import { SeededRandom } from '../seeded-random.ts';
import type { PrintLine } from '../sim-trace.ts';
import { checkHistories } from './check-run.ts';
import { Clients } from './clients.ts';
import { skewOf } from './configuration.ts';
import { converge, membersOf, recover, settle } from './convergence.ts';
import type { Episode } from './episode.ts';
import { awaitEndOfHolds, whileWriting } from './holds.ts';
import type { Preset, Weights } from './presets.ts';
import { PRESETS } from './presets.ts';
import { Run } from './run.ts';
import type { Choices } from './traits.ts';
import { drawTraits, intersect } from './traits.ts';

export interface SimulationOptions {
  readonly seed: number;
  /** `mixed` by default. */
  readonly preset?: Preset;
  /** Episodes that need other traits are not drawn. */
  readonly traits?: Choices;
  readonly print?: PrintLine | undefined;
}

export interface SimulationReport {
  readonly digest: string;
  readonly figures: Figures;
}

const ORDER = [undefined, 'membership', 'history'];

/** Rejects if a rule is violated. */
export async function simulate(options: SimulationOptions): Promise<SimulationReport> {
  const random = new SeededRandom(options.seed);
  const { episodes, traits } = drawPlan(options, random);
  const run = new Run(traits, random, options.print);
  const { cluster, figures } = run;
  const clients = new Clients(run);
  cluster.trace.note(`traits: ${JSON.stringify(traits)}`);
  cluster.found(() => skewOf(random), traits.healing !== 'none');
  if (traits.healing !== 'none') await run.switchOnInAnyOrder(cluster.machines);
  // Faults may strike during the bootstrap.
  if (episodes[0]?.load !== 'full' || traits.auth || traits.healing !== 'none') await recover(run);
  await clients.prepare();
  for (const [at, episode] of episodes.entries()) {
    await clients.setLoad(episode.load ?? 'light');
    if (at > 0) await (episode.changes === 'history' ? finish(run, clients) : settle(run, episode));
    cluster.trace.note(`episode: ${episode.name}`);
    figures.add(`episode ${episode.name}`, 1);
    run.restartsMachines = episode.load !== 'own';
    await episode.run(run);
    run.state.allowsCompactions = true;
    // A disaster needs an operator's remedy, and checks the holds itself.
    if (episode.changes === 'history') break;
    await whileWriting(run, async () => {
      await recover(run);
      await awaitEndOfHolds(run, () => membersOf(cluster), clients.watchers);
    });
  }
  if (episodes.at(-1)?.changes !== 'history') await finish(run, clients);
  addFigures(run);
  return { digest: cluster.trace.digest, figures };
}

function drawPlan(
  { seed, preset = 'mixed', traits = {} }: SimulationOptions,
  random: SeededRandom,
) {
  const weights: Weights = PRESETS[preset];
  const episodes: Episode[] = [];
  let needs = traits;
  const fits = (episode: Episode): boolean =>
    intersect(needs, episode.needs) !== undefined &&
    !episodes.some(({ changes }) => changes !== undefined && changes === episode.changes);
  for (const list of weights.episodes) {
    const variants = random.pick(list).filter(fits);
    // Consecutive seeds of a preset with one episode go through all its variants.
    const episode =
      variants[
        weights.episodes.length === 1 ? seed % variants.length : random.below(variants.length)
      ];
    if (episode === undefined) continue;
    episodes.push(episode);
    needs = intersect(needs, episode.needs) ?? needs;
  }
  if (episodes.length === 0 && preset !== 'mixed')
    throw new SimulationError(`no episode of ${preset} has these traits`);
  return {
    episodes: random
      .shuffle(episodes)
      .sort((a, b) => ORDER.indexOf(a.changes) - ORDER.indexOf(b.changes)),
    traits: drawTraits(random, { ...weights.traits, ...needs }),
  };
}

async function finish(run: Run, clients: Clients): Promise<void> {
  await converge(run, clients);
  await checkHistories(run, clients);
  await run.backup?.check();
}

function addFigures({ cluster, figures, recorder }: Run): void {
  const { monitor, network } = cluster;
  figures.add('seeds', 1);
  figures.add('simulated ms', cluster.time.nowMs);
  figures.add('steps', cluster.steps);
  figures.add('elections', monitor.elections);
  figures.add('snapshots installed', monitor.installed);
  figures.addAll(monitor.proposals.figures);
  figures.addAll(network.figures);
  for (const [kind, count] of Object.entries(monitor.whileSuspended))
    figures.add(`${kind} in a suspended write`, count);
  for (const [kind, count] of Object.entries(network.counts))
    figures.add(`messages ${kind}`, count);
  for (const { process } of cluster.machines.filter(({ member }) => member !== undefined))
    figures.add('reads in threads', process.threads?.served ?? 0);
  for (const { outcome } of recorder.history())
    figures.add(`requests ${outcome.kind === 'answered' ? 'acknowledged' : outcome.error}`, 1);
}

/** The command that repeats a run. */
export function commandOf({ seed, preset = 'mixed', traits = {} }: SimulationOptions): string {
  const more = Object.keys(traits).length > 0 ? ` --traits '${JSON.stringify(traits)}'` : '';
  return `npm run sim -- --${preset} --seed ${seed}${more} --trace`;
}
