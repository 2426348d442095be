/** The rules of `--limits-file` as rows: those of one member, and those of all members merged. */
import type { LimitStatus } from '../../member/api/limits/limits.ts';
import type { LimitRule } from '../../member/config/limits-file.ts';
import { LimitRow, type LimitSetting, ListLimitsResponse } from '../../pb/index.ts';

export function localLimits(status: readonly LimitStatus[]): ListLimitsResponse {
  const rows = status.map(({ rule, measures, selectsViewer, ...counts }) =>
    LimitRow.create({
      ...counts,
      name: rule.name,
      settings: settingsOf(rule),
      selectsCaller: selectsViewer,
      measures: measures.map(({ name, limit, used }) => ({
        name,
        limit: String(limit),
        used: String(Math.round(1000 * used) / 1000),
      })),
    }),
  );
  return ListLimitsResponse.create({ rows });
}

function settingsOf({ user, commonName, prefix, appliesTo, mode }: LimitRule): LimitSetting[] {
  return Object.entries({
    user,
    'common-name': commonName,
    prefix,
    'applies-to': appliesTo,
    mode: mode === 'enforce' ? undefined : mode,
  }).flatMap(([key, value]) => (value === undefined ? [] : [{ key, value }]));
}

/** One row for each way in which a member defines a rule. Rows with the same name are adjacent. */
export function mergeLimits(
  members: readonly { readonly name: string; readonly rows: readonly LimitRow[] }[],
): LimitRow[] {
  const all = members.flatMap(({ name, rows }) => rows.map((row) => ({ member: name, row })));
  return [...Map.groupBy(all, ({ row }) => row.name).values()]
    .flatMap((named) => [...Map.groupBy(named, ({ row }) => definitionOf(row)).values()])
    .map((same) => {
      const rows = same.map(({ row }) => row);
      const first = rows[0] as LimitRow;
      const highest = (of: (row: LimitRow) => number): number => Math.max(...rows.map(of));
      const sum = (of: (row: LimitRow) => number): number =>
        rows.reduce((total, row) => total + of(row), 0);
      return {
        ...first,
        measures: first.measures.map((measure, at) => ({
          ...measure,
          used: String(highest(({ measures }) => Number(measures[at]?.used))),
        })),
        historyBytes: highest(({ historyBytes }) => historyBytes),
        isCounting: rows.some(({ isCounting }) => isCounting),
        rejected: sum(({ rejected }) => rejected),
        reported: sum(({ reported }) => reported),
        members: same
          .map(({ member, row: { measures, rejected, reported } }) => ({
            name: member,
            used: measures.map(({ used }) => used),
            rejected,
            reported,
          }))
          .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name)),
      };
    });
}

function definitionOf({ settings, measures }: LimitRow): string {
  return JSON.stringify([settings, measures.map(({ name, limit }) => [name, limit])]);
}
