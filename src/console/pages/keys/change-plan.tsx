/** Shows what an import, or a way back to an earlier state, would change; then changes what is ticked. */
import { useState } from 'preact/hooks';
import { call, Objection } from '../../api/calls.ts';
import { BULK, type KeyChange, readBelow, readKeys, type StoredKey } from '../../api/keys.ts';
import { mayWrite } from '../../api/session.ts';
import { type KeyAndValue, readKeyFile } from '../../bytes/key-file.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { Button, Field } from '../../parts/controls.tsx';
import { ask, Dialog, Form, openDialog } from '../../parts/dialog.tsx';
import { chosenRevision, MomentFields } from '../../parts/moment.tsx';
import { Diff } from '../../parts/value-view.tsx';
import { t } from '../../texts/texts.ts';
import { carryOut } from './key-actions.tsx';

function puts(
  wanted: readonly (KeyAndValue & { lease?: bigint })[],
  present: readonly StoredKey[],
): KeyChange[] {
  const byKey = new Map(present.map((row) => [row.key, row]));
  return wanted
    .map(({ key, value, lease }) => ({
      key,
      value,
      was: byKey.get(key),
      lease: byKey.get(key)?.lease ?? lease ?? 0n,
    }))
    .filter(({ was, value }) => was?.value !== value);
}

interface PlanProps {
  title: string;
  changes: readonly KeyChange[];
  /** Keys whose lease has ended: they would come back for ever. */
  orphans?: ReadonlySet<Bytes>;
}

function Plan({ title, changes, orphans = new Set() }: PlanProps) {
  const [allowed] = useState(() => changes.filter(({ key }) => mayWrite(key)));
  const [ticked, setTicked] = useState(
    () => new Set(allowed.filter(({ key, value }) => value !== undefined && !orphans.has(key))),
  );
  const [opened, setOpened] = useState<KeyChange>();
  const [rows, setRows] = useState(100);
  const toggle = (one: KeyChange): void =>
    setTicked(new Set(ticked.delete(one) ? ticked : ticked.add(one)));
  const deletes = [...ticked].filter(({ value }) => value === undefined).length;
  return (
    <Dialog title={title}>
      <Form
        action={ticked.size === 0 ? undefined : t.changeKeys(ticked.size)}
        word={deletes > 1 ? String(deletes) : undefined}
        run={() => carryOut([...ticked])}
      >
        <div class="head">
          <p>{t.differing(changes.length)}</p>
          {allowed.length > 1 && (
            <>
              <Button act={() => setTicked(new Set(allowed))}>{t.selectAll}</Button>
              <Button act={() => setTicked(new Set())}>{t.selectNone}</Button>
            </>
          )}
        </div>
        <div class="options">
          {changes.slice(0, rows).map((one) => (
            <>
              <div class="head">
                <label class="check">
                  <input
                    type="checkbox"
                    disabled={!mayWrite(one.key)}
                    checked={ticked.has(one)}
                    onChange={() => toggle(one)}
                  />{' '}
                  <code>{shown(one.key)}</code>
                </label>
                <small>
                  {
                    t.would[
                      (one.value === undefined && 'delete') ||
                        (orphans.has(one.key) && 'orphan') ||
                        (one.was === undefined && 'create') ||
                        'change'
                    ]
                  }
                </small>
                <Button
                  isPressed={opened === one}
                  act={() => setOpened(opened === one ? undefined : one)}
                >
                  {t.changes}
                </Button>
              </div>
              {opened === one && <Diff name={one.key} before={one.was?.value} after={one.value} />}
            </>
          ))}
          {changes.length > rows && (
            <Button act={() => setRows(rows + 500)}>{t.andMore(changes.length - rows)}</Button>
          )}
        </div>
      </Form>
    </Dialog>
  );
}

export async function showAsOf(prefix: Bytes, revision: number): Promise<void> {
  const [then, now] = await Promise.all([readBelow(prefix, revision), readBelow(prefix)]);
  const former = new Set(then.map(({ key }) => key));
  const back = puts(then, now);
  const ended = new Set<bigint>();
  for (const ID of new Set(back.map(({ lease }) => lease))) {
    if (ID !== 0n && (await call('LeaseTimeToLive', { ID })).TTL < 0) ended.add(ID);
  }
  const changes = [
    ...back.map((one) => (ended.has(one.lease) ? { ...one, lease: 0n } : one)),
    ...now
      .filter(({ key }) => !former.has(key))
      .map((was) => ({ key: was.key, was, value: undefined, lease: 0n })),
  ];
  const orphans = new Set(back.filter(({ lease }) => ended.has(lease)).map(({ key }) => key));
  openDialog(
    <Plan
      title={t.asOfTitle(shown(prefix) || t.allKeys, revision)}
      changes={changes}
      orphans={orphans}
    />,
  );
}

export function askAsOf(prefix: Bytes): void {
  ask({
    title: t.asOf,
    action: t.compare,
    body: <MomentFields label={t.compareWith} ageMs={60_000} />,
    run: async (given) => showAsOf(prefix, await chosenRevision(given)),
  });
}

export function askToImport(): void {
  let file: File | undefined;
  ask({
    title: t.import,
    action: t.compare,
    body: (
      <>
        <Field
          label={t.file}
          type="file"
          required
          onChange={({ currentTarget }) => {
            file = currentTarget.files?.[0];
          }}
        />
        <p>{t.importMeans}</p>
      </>
    ),
    run: async () => {
      const tooMuch = new Objection(t.tooMuch(BULK.keys, BULK.bytes));
      if (file === undefined || file.size > 1.5 * BULK.bytes) throw tooMuch;
      const rows = readKeyFile(new Uint8Array(await file.arrayBuffer()));
      if (rows === undefined) throw new Objection(t.badFile);
      if (rows.length > BULK.keys) throw tooMuch;
      openDialog(
        <Plan title={t.import} changes={puts(rows, await readKeys(rows.map(({ key }) => key)))} />,
      );
    },
  });
}
