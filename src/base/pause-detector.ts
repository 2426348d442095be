/**
 * Finds the pauses of a thread: its host was suspended, its process was stopped or got no CPU time,
 * or a system call blocked it. A pause shows as a periodic timer that is late, although the process
 * has used too little CPU time to explain that. A busy thread is therefore not paused.
 */

/** The usual imprecision of a timer. */
const LATE_MS = 20;
/** A process that gets a tenth of a CPU counts as running. */
const RUNNING_MS_PER_CPU_MS = 10;
/**
 * CPU time explains no longer delay. A thread reads no responses during one long turn, and a guest
 * kernel may charge the suspension of its virtual machine to the thread that was running.
 */
const BUSY_MS_MAX = 2000;
/** Older pauses are forgotten, and count as running time. */
const PAUSES_MAX = 1024;

export interface PauseDetectorPorts {
  monotonicMs(): number;
  /** The CPU time that the process has used. */
  cpuMs(): number;
}

export class PauseDetector {
  readonly #ports: PauseDetectorPorts;
  /** Oldest first. */
  readonly #pauses: { readonly fromMs: number; readonly untilMs: number }[] = [];
  #periodMs = Infinity;
  #lateFromMs = Infinity;
  #cpuMs = 0;

  constructor(ports: PauseDetectorPorts) {
    this.#ports = ports;
  }

  /** To be called by a timer that is next due in `periodMs`; with Infinity when that timer stops. */
  tick(periodMs: number): void {
    const untilMs = this.#ports.monotonicMs();
    const cpuMs = this.#ports.cpuMs();
    const busyMs = Math.min(RUNNING_MS_PER_CPU_MS * (cpuMs - this.#cpuMs), BUSY_MS_MAX);
    const fromMs = this.#lateFromMs + busyMs;
    if (fromMs < untilMs && this.#pauses.push({ fromMs, untilMs }) > PAUSES_MAX)
      this.#pauses.shift();
    this.#periodMs = periodMs;
    this.#lateFromMs = untilMs + periodMs + LATE_MS;
    this.#cpuMs = cpuMs;
  }

  /** Implements `Clock.pausedMsSince`. */
  pausedMsSince(sinceMs: number): number {
    // After a pause, other timers can run before the one that calls `tick`.
    if (this.#ports.monotonicMs() > this.#lateFromMs) this.tick(this.#periodMs);
    let pausedMs = 0;
    for (let at = this.#pauses.length - 1; at >= 0; at--) {
      const pause = this.#pauses[at];
      if (pause === undefined || pause.untilMs <= sinceMs) break;
      pausedMs += pause.untilMs - Math.max(pause.fromMs, sinceMs);
    }
    return pausedMs;
  }
}
