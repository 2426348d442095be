/** Imports keys from a file, after a preview. */
import { UserError } from '../../api/calls.ts';
import { BULK, readKeys } from '../../api/keys.ts';
import {
  type ImportedRecord,
  KeyFileError,
  type KeyFileFault,
  readKeyFile,
} from '../../bytes/key-file.ts';
import { Field } from '../../parts/controls.tsx';
import { ask } from '../../parts/dialog.tsx';
import { t } from '../../texts/texts.ts';
import { showPlan } from './apply-changes.tsx';
import { byKey, changesFor } from './change-plan.tsx';

function faultText(fault: KeyFileFault): string {
  if (fault.kind === 'syntax') return t.invalidJson(fault.line, fault.column);
  if (fault.kind === 'truncated') return t.importFaults.truncated(fault.keys, fault.total);
  return fault.kind === 'noKeys' ? t.importFaults.noKeys : t.importFaults[fault.kind](fault.path);
}

function warningOf({ doubt }: ImportedRecord): string | undefined {
  if (doubt === undefined) return undefined;
  return doubt.kind === 'noValues'
    ? t.importFaults.noValues
    : t.importFaults.plainText(doubt.path, doubt.text);
}

async function readRecords(file: File): Promise<ImportedRecord[]> {
  const tooMuch = new UserError(t.tooMuch(BULK.keys, BULK.bytes));
  if (file.size > 1.5 * BULK.bytes) throw tooMuch;
  try {
    const records = readKeyFile(new Uint8Array(await file.arrayBuffer()));
    if (records.length > BULK.keys) throw tooMuch;
    return records;
  } catch (error) {
    throw error instanceof KeyFileError ? new UserError(faultText(error.fault)) : error;
  }
}

export function askToImport(): void {
  let file: File | undefined;
  ask({
    title: t.import,
    action: t.preview,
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
    run: async (_, job) => {
      const records = await readRecords(file as File);
      const present = byKey(await readKeys(records, job));
      // A key that has a lease keeps it, since the file may come from another cluster.
      const wanted = records.map((record) => ({
        ...record,
        lease: (present.get(record.key)?.lease ?? 0n) || record.lease,
        warning: warningOf(record),
      }));
      await showPlan(changesFor(wanted, present), { verb: 'imported', title: t.import }, job.stop);
    },
  });
}
