/** The choice of a moment in history: an age, a time or a revision. */
import { useState } from 'preact/hooks';
import { call, Objection } from '../api/calls.ts';
import { loadSession, nowMs, session } from '../api/session.ts';
import { ago } from '../texts/numbers.ts';
import { t } from '../texts/texts.ts';
import { Choice, Field } from './controls.tsx';

const AGES_MS = [0, 60_000, 600_000, 3_600_000, 86_400_000];

export function MomentFields({ label, ageMs }: { label: string; ageMs: number }) {
  const [how, setHow] = useState(String(ageMs));
  const ages = Object.fromEntries(AGES_MS.map((ms) => [ms, ago(ms)]));
  return (
    <>
      <Choice
        label={label}
        name="how"
        value={how}
        options={{ ...ages, time: t.aTime, revision: t.aRevision }}
        onChoice={setHow}
      />
      {how === 'time' && (
        <Field label={t.time} name="time" type="datetime-local" step={1} required />
      )}
      {how === 'revision' && (
        <Field
          label={t.revision}
          name="revision"
          type="number"
          min={1}
          placeholder={String(session().revision)}
          required
        />
      )}
    </>
  );
}

export async function chosenRevision(given: (name: string) => string): Promise<number> {
  const how = given('how');
  if (how === 'revision') return Number(given('revision'));
  if (how === '0') return (await loadSession()).revision;
  const { revision } = await call('RevisionAt', {
    timeMs: how === 'time' ? Date.parse(given('time')) : nowMs() - Number(how),
  });
  if (revision === 0) throw new Objection(t.timeUnknown);
  return revision;
}
