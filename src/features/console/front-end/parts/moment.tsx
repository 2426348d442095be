/** Form fields that select a point in history: an age, a time or a revision. */
import { useState } from 'preact/hooks';
import { call, UserError } from '../api/calls.ts';
import { loadSession, nowMs, session } from '../api/session.ts';
import { ago } from '../texts/numbers.ts';
import { t } from '../texts/texts.ts';
import { Choice, Field, type FormValues } from './controls.tsx';

const AGES_MS = [0, 60_000, 600_000, 3_600_000, 86_400_000];

/** The ages that this member can resolve to a revision: it records times only from its start. */
function knownAgesMs(): number[] {
  const { timesSinceMs } = session();
  return AGES_MS.filter((ms) => ms === 0 || (timesSinceMs > 0 && ms <= nowMs() - timesSinceMs));
}

/**
 * Preselects the greatest known age up to `ageMs`. If that is "now" although `ageMs` is not,
 * `fallback` may select the member's start instead.
 */
export function MomentFields({
  label,
  ageMs,
  fallback = '0',
}: {
  label: string;
  ageMs: number;
  fallback?: '0' | 'start';
}) {
  const [ages] = useState(knownAgesMs);
  const [how, setHow] = useState(String(ages.findLast((ms) => ms > 0 && ms <= ageMs) ?? fallback));
  const { revision, compactRevision, timesSinceMs } = session();
  const options = {
    ...Object.fromEntries(ages.map((ms) => [ms, ago(ms)])),
    start: t.sinceStart(timesSinceMs),
    time: t.aTime,
    revision: t.aRevision,
  };
  return (
    <>
      <Choice label={label} name="how" value={how} options={options} onChoice={setHow} />
      {how === 'time' && (
        <Field label={t.time} name="time" type="datetime-local" step={1} required />
      )}
      {how === 'revision' && (
        <Field
          label={t.revision}
          name="revision"
          type="number"
          min={1}
          placeholder={`${Math.max(1, compactRevision)} – ${revision}`}
          required
        />
      )}
    </>
  );
}

export async function chosenRevision(values: FormValues): Promise<number> {
  const how = values('how');
  const { revision: current, timesSinceMs } = await loadSession();
  if (how === '0') return current;
  if (how === 'revision') {
    if (Number(values('revision')) > current) throw new UserError(t.errors.future);
    return Number(values('revision'));
  }
  const timeMs =
    { start: timesSinceMs, time: Date.parse(values('time')) }[how] ?? nowMs() - Number(how);
  if (timeMs > nowMs()) throw new UserError(t.futureTime);
  const { revision } = await call('RevisionAt', { timeMs: Math.round(timeMs) });
  if (revision === 0) throw new UserError(t.timeUnknown(timesSinceMs));
  return revision;
}
