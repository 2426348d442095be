/** The safety lines of backups; runs with an operator have to miss them. */
import type { Mutant } from './mutant.ts';

const BACKUP = 'src/features/backup';

export const BACKUP_MUTANTS: readonly Mutant[] = [
  {
    name: 'restores-newest-series',
    file: 'src/etcdutl/restore/succession.ts',
    text: 'if (replaces(later, earlier)) return true;',
    replacement: 'if (later.tip.number > earlier.tip.number) return true;',
    breaks: 'a restore returns the state of a drill, whose series is the newest',
  },
  {
    name: 'clone-appends',
    file: `${BACKUP}/choose-series.ts`,
    text: 'related.findLast(({ name }) => own.remembered.includes(name))',
    replacement: 'related.at(-1)',
    breaks: 'a clone appends to the series of its original',
  },
  {
    name: 'ages-by-wall-clock',
    file: `${BACKUP}/series-writer.ts`,
    text: 'this.#ports.clock.monotonicMs() + this.#uptimeOffsetMs',
    replacement: 'this.#ports.clock.wallMs()',
    breaks: 'a step of the wall clock deletes files within the retention',
  },
  {
    name: 'retention-ignored',
    file: `${BACKUP}/retention.ts`,
    text: 'uptimeMs <= sinceUptimeMs',
    replacement: 'true',
    breaks: 'keeps the minimum number of snapshots only',
  },
  {
    name: 'snapshot-unconfirmed',
    file: `${BACKUP}/snapshot-archive.ts`,
    text: 'await repair?.confirmState();',
    replacement: '',
    breaks: "uploads a diverged leader's state",
  },
].map((mutant) => ({ ...mutant, preset: 'operator' }));
