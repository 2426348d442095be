/** A member holds its own pause against others. */
import type { Mutant } from './mutant.ts';

const RUNNING_TIME = 'src/base/running-time.ts';

export const PAUSE_MUTANTS: readonly Mutant[] = [
  {
    name: 'pause-times-out-streams',
    file: RUNNING_TIME,
    text: ' + clock.pausedMsSince(this.#touchedMs)',
    replacement: '',
    breaks: "a member takes its own pause for its peers' silence, and closes their streams",
    preset: 'paused',
  },
  {
    name: 'pause-times-out-requests',
    file: RUNNING_TIME,
    text: ' - clock.pausedMsSince(sinceMs)',
    replacement: '',
    breaks: 'the requests that were in flight at a pause time out',
    preset: 'paused',
  },
];
