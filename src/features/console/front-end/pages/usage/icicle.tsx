/** An icicle chart: a block's width is its size, and its children are below it. */
import { size } from '../../texts/numbers.ts';
import { t } from '../../texts/texts.ts';
import { distinctNameOf, linkOf, nameOf, type Row } from './usage-rows.ts';

/** A narrower block could not be clicked. The table lists it. */
const SHARE_MIN = 0.004;

const bytesOf = ({ liveBytes, historyBytes }: Row): number => liveBytes + historyBytes;

/** The table has the same figures and links, so keyboards and screen readers skip the picture. */
export function Icicle({ rows }: { rows: readonly Row[] }) {
  const [root] = rows;
  if (root === undefined || bytesOf(root) === 0) return null;
  return (
    <div class="icicle" aria-hidden>
      <Children parent={root} rows={rows} bytesMin={SHARE_MIN * bytesOf(root)} />
    </div>
  );
}

function Children({
  parent,
  rows,
  bytesMin,
}: {
  parent: Row;
  rows: readonly Row[];
  bytesMin: number;
}) {
  const later = rows.slice(rows.indexOf(parent) + 1);
  const end = later.findIndex(({ depth }) => depth <= parent.depth);
  const children = later
    .slice(0, end < 0 ? undefined : end)
    .filter((row) => row.depth === parent.depth + 1 && bytesOf(row) >= bytesMin);
  return (
    <div class="level">
      {children.map((row) => (
        <div style={{ width: `${(100 * bytesOf(row)) / bytesOf(parent)}%` }}>
          <a
            href={linkOf(row)}
            tabIndex={-1}
            title={t.usage.block(nameOf(row), row.liveBytes, row.historyBytes)}
          >
            <code>
              <bdo dir="ltr">{distinctNameOf(row, children, parent.name.lastIndexOf('/') + 1)}</bdo>
            </code>
            <small>{size(bytesOf(row))}</small>
            <div class="parts">
              <i data-part="live" style={{ flexGrow: row.liveBytes }} />
              <i data-part="history" style={{ flexGrow: row.historyBytes }} />
            </div>
          </a>
          <Children parent={row} rows={rows} bytesMin={bytesMin} />
        </div>
      ))}
    </div>
  );
}
