import { clockTime, count, duration, size } from '../numbers.ts';

export const usage = {
  see: 'See what fills the database',
  ancestors: 'Parent prefixes',
  measuredAt: (ms: number) => `Measured at ${clockTime(ms)}`,
  measureAgain: 'Measure again',
  database: (bytes: number, revision: number) =>
    `Database: ${size(bytes)} at revision ${count(revision)}`,
  parts: {
    live: 'Live data',
    history: 'History',
    outside: 'Outside this prefix',
    free: 'Free',
    overhead: 'Overhead',
  },
  wouldFree: (history: number, free: number) =>
    `A compaction would free about ${size(history)} here. A defragmentation now would return about ${size(free)}.`,
  compacting: 'A compaction ran during the report. The rows that it removes may count as overhead.',
  byPrefix: 'By prefix',
  howToDescend: 'Select a prefix to descend into it, or a key to see its history.',
  block: (name: string, live: number, history: number) =>
    `${name}\nLive data: ${size(live)}\nHistory: ${size(history)}`,
  columns: ['Prefix or key', 'Keys', 'Live data', 'Old revisions', 'History', 'Writes per second'],
  period: (ms: number, isBeforeAlarm: boolean) =>
    `Write rates cover the last ${duration(ms)}${isBeforeAlarm ? ' before the NOSPACE alarm' : ''}.`,
  largest: 'Largest prefixes and keys',
  mostHistory: 'Keys with the most history',
};
