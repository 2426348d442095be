/**
 * The clock and the scheduler of one simulated process: its share of the common time, which runs a
 * little faster or slower here. It can be paused, and forgets its tasks when the process ends.
 */
import { PauseDetector } from '../../src/base/pause-detector.ts';
import type { Clock } from '../../src/base/ports/clock.ts';
import type { Scheduler, Timer } from '../../src/base/ports/scheduler.ts';
import type { SimTask, SimTime, TaskOwner } from './sim-time.ts';

/** How the clocks of a machine differ from the common time. */
export interface ClockSkew {
  /** How much of its own time passes in a moment of the common time: about 1. */
  readonly rate: number;
  /** By how much its wall time is ahead. */
  wallOffsetMs: number;
}

/** Wall time at the start of every simulation. */
const EPOCH_MS = 1_700_000_000_000;

/** At the end of a pause, queues of the same rank are interleaved. */
const RANKS = 8;
/** Far below any network delay, so that new input does not overtake buffered input. */
const RANK_MS = 1e-7;

/** The period at which a member looks for pauses. Here timers are late only during a pause, so none runs. */
const SHARED_TIMER_MS = 100;

export class ProcessTime implements Scheduler, Clock, TaskOwner {
  readonly time: SimTime;
  readonly skew: ClockSkew;
  readonly #pauses = new PauseDetector({ monotonicMs: () => this.monotonicMs(), cpuMs: () => 0 });
  #life = 0;
  #size = 0;
  #nextDeferMs = 0;
  /** Tasks that came due during a pause; undefined while there is none. */
  #held: SimTask[] | undefined;

  constructor(time: SimTime, skew: ClockSkew = { rate: 1, wallOffsetMs: 0 }) {
    this.time = time;
    this.skew = skew;
  }

  monotonicMs(): number {
    return this.time.nowMs * this.skew.rate;
  }

  pausedMsSince(sinceMs: number): number {
    return this.#pauses.pausedMsSince(sinceMs);
  }

  wallMs(): number {
    return EPOCH_MS + this.time.nowMs * this.skew.rate + this.skew.wallOffsetMs;
  }

  defer(run: () => void): void {
    this.#add(this.#nextDeferMs, run, undefined);
    this.#nextDeferMs = 0;
  }

  /** Delays only the task that is deferred next, as if its work took many turns. */
  delayNextDefer(ms: number): void {
    this.#nextDeferMs = ms;
  }

  after(delayMs: number, run: () => void): Timer {
    return this.#add(delayMs / this.skew.rate, run, undefined);
  }

  every(periodMs: number, run: () => void): Timer {
    const commonMs = periodMs / this.skew.rate;
    return this.#add(commonMs, run, commonMs);
  }

  /**
   * Runs `run` here when so much of the common time has passed: something from outside. `life`: not
   * after the end of that one. `source`: the connection that it arrives on.
   */
  arrive(commonMs: number, run: () => void, life?: number, source?: object): void {
    if (life === undefined || life === this.#life) this.#add(commonMs, run, undefined, source);
  }

  /** Which life of the process this is; {@link clear} ends it. */
  get life(): number {
    return this.#life;
  }

  /** Tasks that wait to run, those of timers included. */
  get size(): number {
    return this.#size;
  }

  get isPaused(): boolean {
    return this.#held !== undefined;
  }

  /** Nothing runs here until {@link resume}; time goes on. */
  pause(): void {
    this.#held ??= [];
    this.#pauses.tick(SHARED_TIMER_MS);
  }

  /**
   * Runs the tasks that came due meanwhile. Like a real event loop, it reads each connection's
   * buffered input in order, but takes the connections, its periodic timers and its other tasks in
   * any order. The tasks that one of them defers usually run before the next is taken.
   */
  resume(): void {
    const { time } = this;
    const held = this.#held ?? [];
    this.#held = undefined;
    this.#pauses.tick(Infinity);
    const ranks = new Map(held.map((task) => [queueOf(task), time.draw() % RANKS]));
    const draws = held.map(() => time.draw()).sort((a, b) => a - b);
    for (const [at, task] of held.entries()) {
      task.dueMs = time.nowMs + (ranks.get(queueOf(task)) ?? 0) * RANK_MS;
      task.draw = draws[at] ?? 0;
      time.add(task);
    }
  }

  /** Forgets all tasks, as the end of a process does; time goes on. */
  clear(): void {
    this.#life++;
    this.#size = 0;
    this.#held = undefined;
    this.#pauses.tick(Infinity);
  }

  due(task: SimTask): void {
    if (task.life !== this.#life) return;
    if (this.#held !== undefined) {
      this.#held.push(task);
      return;
    }
    if (task.periodMs === undefined) {
      task.isCancelled = true;
      this.#size--;
    } else {
      task.dueMs = this.time.nowMs + task.periodMs;
      this.time.add(task);
    }
    task.run();
  }

  #add(commonMs: number, run: () => void, periodMs: number | undefined, source?: object): Timer {
    const { time } = this;
    const task: SimTask = {
      dueMs: time.nowMs + commonMs,
      draw: time.draw(),
      owner: this,
      run,
      periodMs,
      source,
      life: this.#life,
      isCancelled: false,
    };
    this.#size++;
    time.add(task);
    return { cancel: () => this.#cancel(task) };
  }

  #cancel(task: SimTask): void {
    if (task.isCancelled) return;
    task.isCancelled = true;
    if (task.life === this.#life) this.#size--;
  }
}

function queueOf({ source, periodMs }: SimTask): object | string {
  return source ?? (periodMs === undefined ? 'once' : 'periodic');
}

/** The time of one life of a process: who has outlived it gets no turn any more. */
export class LifeTime implements Scheduler, Clock {
  readonly #process: ProcessTime;
  readonly #life: number;

  constructor(process: ProcessTime) {
    this.#process = process;
    this.#life = process.life;
  }

  monotonicMs(): number {
    return this.#process.monotonicMs();
  }

  pausedMsSince(sinceMs: number): number {
    return this.#process.pausedMsSince(sinceMs);
  }

  wallMs(): number {
    return this.#process.wallMs();
  }

  defer(run: () => void): void {
    if (this.#isAlive) this.#process.defer(run);
  }

  after(delayMs: number, run: () => void): Timer {
    return this.#isAlive ? this.#process.after(delayMs, run) : NO_TIMER;
  }

  every(periodMs: number, run: () => void): Timer {
    return this.#isAlive ? this.#process.every(periodMs, run) : NO_TIMER;
  }

  get #isAlive(): boolean {
    return this.#process.life === this.#life;
  }
}

const NO_TIMER: Timer = { cancel: () => undefined };
