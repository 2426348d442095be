/** What `limits` prints. */
import { humanBytes } from '../../base/human-bytes.ts';
import { printableText } from '../../base/printable-bytes.ts';
import type { LimitMeasure, LimitRow, ListLimitsResponse } from '../../pb/index.ts';
import { alignedLines, jsonLine, notAskedLines } from './clients-formats.ts';

const HEADS = ['RULE', 'SETTINGS', 'LIMIT', 'USED', 'OF', 'SHARE', 'HISTORY', 'REJECTED'];
const HIDDEN = 'hidden';
/** Unlike an empty cell, it does not show as `-`. */
const BLANK = ' ';

function measureCells({ name, limit, used }: LimitMeasure, historyBytes: number): string[] {
  const amount = (text: string): string =>
    name.includes('bytes') && Number(text) >= 1 ? humanBytes(Math.round(Number(text))) : text;
  if (used === '') return [name, HIDDEN, amount(limit), '', ''];
  const share = `${Math.floor((100 * Number(used)) / Number(limit))}%`;
  const history = name === 'max-bytes' ? humanBytes(historyBytes) : '';
  return [name, amount(used), amount(limit), share, history];
}

function rejectionsText({ hidesRejections, rejected, reported }: LimitRow): string {
  if (hidesRejections) return HIDDEN;
  return reported === 0 ? String(rejected) : `${rejected} (${reported} reported)`;
}

export function limitsText({ rows, rulesDiffer, notAsked }: ListLimitsResponse): string {
  const cells = rows.flatMap((row) => {
    const settings = row.settings.map(({ key, value }) => `${key}=${value}`).join(' ');
    const members = rulesDiffer ? [row.members.map(({ name }) => name).join()] : [];
    return row.measures.map((measure, at) => {
      const own = measureCells(measure, row.historyBytes);
      return at === 0
        ? [row.name, settings, ...own, rejectionsText(row), ...members]
        : [BLANK, BLANK, ...own];
    });
  });
  const heads = rulesDiffer ? [...HEADS, 'MEMBERS'] : HEADS;
  const lines = [
    ...(rows.length === 0 ? ['No rules.'] : alignedLines([heads, ...cells])),
    ...rows
      .filter(({ isCounting }) => isCounting)
      .map(({ name }) =>
        printableText(`Still counting the keys of ${name}; its use may be higher.`),
      ),
    ...(rulesDiffer
      ? [
          "The members' rules differ. Give all the same --limits-file, and check their logs for a failed reload.",
        ]
      : []),
    ...notAskedLines(notAsked),
  ];
  return `${lines.join('\n')}\n`;
}

/** What the caller may not see is null. */
export function limitsJson({ rows, rulesDiffer, notAsked }: ListLimitsResponse): string {
  const amount = (text = ''): number | null => (text === '' ? null : Number(text));
  const limits = rows.map((row) => {
    const counts = ({ rejected, reported }: Pick<LimitRow, 'rejected' | 'reported'>) =>
      row.hidesRejections ? { rejected: null, reported: null } : { rejected, reported };
    const byMeasure = (of: (measure: LimitMeasure, at: number) => string | undefined) =>
      Object.fromEntries(row.measures.map((one, at) => [one.name, amount(of(one, at))]));
    const hasHistory = row.measures.some(({ name, used }) => name === 'max-bytes' && used !== '');
    return {
      name: row.name,
      settings: Object.fromEntries(row.settings.map(({ key, value }) => [key, value])),
      limit: byMeasure(({ limit }) => limit),
      used: byMeasure(({ used }) => used),
      history_bytes: hasHistory ? row.historyBytes : null,
      counting: row.isCounting,
      ...counts(row),
      members: row.members.map((member) => ({
        name: member.name,
        used: byMeasure((_, at) => member.used[at]),
        ...counts(member),
      })),
    };
  });
  return jsonLine({ limits, rules_differ: rulesDiffer, not_asked: notAsked });
}
