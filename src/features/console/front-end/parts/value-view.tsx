/** Renders values and diffs, always as text nodes and never as HTML. */
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { useLoad } from '../api/use-load.ts';
import { difference } from '../bytes/changes.ts';
import { highlighted } from '../bytes/highlight.ts';
import { isKubernetes } from '../bytes/kubernetes-signature.ts';
import { type Bytes, hexDump, shown, visible } from '../bytes/text.ts';
import {
  FORMATTED_BYTES,
  isReformatted,
  isSecret,
  kindOf,
  laidOut,
  readable,
  type ValueKind,
} from '../bytes/value.ts';
import { t } from '../texts/texts.ts';
import { Command } from './command.tsx';
import { Button } from './controls.tsx';
import { Loaded } from './states.tsx';

function Covered({ isCovered, children }: { isCovered: boolean; children: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  return isCovered && !isOpen ? (
    <p class="box">
      {t.covered} <Button act={() => setOpen(true)}>{t.uncover}</Button>
    </p>
  ) : (
    children
  );
}

function Text({ text, kind }: { text: string; kind: ValueKind }) {
  const [isWhole, setWhole] = useState(false);
  const part = useMemo(
    () =>
      highlighted(visible(isWhole ? text : text.slice(0, FORMATTED_BYTES)), kind).map((token) =>
        token.type === undefined ? (
          token.text
        ) : (
          <span class={`syntax-${token.type}`}>{token.text}</span>
        ),
      ),
    [text, kind, isWhole],
  );
  if (text === '') return <p class="quiet">{t.emptyValue}</p>;
  return (
    <>
      <pre role="group" aria-label={t.value} tabIndex={0}>
        {part}
      </pre>
      {!isWhole && text.length > FORMATTED_BYTES && (
        <Button act={() => setWhole(true)}>{t.showAll}</Button>
      )}
    </>
  );
}

function Kubernetes({ value }: { value: Bytes }) {
  const load = useLoad(
    async () => (await import('./kubernetes-value.ts')).kubernetesView(value),
    [value],
  );
  return (
    <Loaded of={load}>
      {(view) =>
        view === undefined ? (
          <p class="box">{t.unreadableObject}</p>
        ) : (
          <>
            <p>
              <code class="tag">{visible(view.title)}</code>{' '}
              {view.owner !== undefined && t.ownedBy(visible(view.owner))}
            </p>
            <Text text={view.yaml} kind="yaml" />
            <Command line={view.command} />
          </>
        )
      }
    </Loaded>
  );
}

const FORMS = {
  formatted: laidOut,
  raw: (value: Bytes) => readable(value) ?? shown(value),
  hex: hexDump,
};

export function ValueView({ name, value }: { name: Bytes; value: Bytes }) {
  const kind = useMemo(() => kindOf(name, value), [name, value]);
  const forms: (keyof typeof FORMS)[] =
    kind === 'json' || kind === 'kubernetes' ? ['formatted', 'raw', 'hex'] : ['raw', 'hex'];
  const [chosen, setChosen] = useState<keyof typeof FORMS>();
  const usual = value.length > FORMATTED_BYTES ? 'raw' : forms[0];
  const form = chosen ?? (kind === 'binary' ? 'hex' : usual) ?? 'raw';
  const text = useMemo(() => FORMS[form](value), [form, value]);
  return (
    <Covered isCovered={isSecret(name, value)}>
      <div class="switch">
        {forms.map((one) => (
          <Button isPressed={one === form} act={() => setChosen(one)}>
            {t.forms[one]}
          </Button>
        ))}
      </div>
      {kind === 'kubernetes' && form === 'formatted' ? (
        <Kubernetes value={value} />
      ) : (
        <Text text={text} kind={form === 'hex' ? 'binary' : kind} />
      )}
    </Covered>
  );
}

async function comparable(name: Bytes, value: Bytes | undefined): Promise<string | undefined> {
  if (value === undefined) return undefined;
  const view = isKubernetes(name, value)
    ? (await import('./kubernetes-value.ts')).kubernetesView(value)
    : undefined;
  return view?.yaml ?? laidOut(value);
}

const TAGS = { '+': 'ins', '−': 'del', ' ': 'span' } as const;
/** Maximum number of lines shown for each block of changed lines. */
const LINES_SHOWN = 2000;

export function Diff({
  name,
  before,
  after,
}: {
  name: Bytes;
  before: Bytes | undefined;
  after: Bytes | undefined;
}) {
  const load = useLoad(async () => {
    const [from, to] = [await comparable(name, before), await comparable(name, after)];
    // The values may differ only in whitespace.
    return from === to
      ? difference(FORMS.raw(before ?? ''), FORMS.raw(after ?? ''))
      : difference(from, to);
  }, [name, before, after]);
  if (before === after) return <p class="quiet">{t.sameValue}</p>;
  return (
    <Covered isCovered={isSecret(name, before ?? '') || isSecret(name, after ?? '')}>
      {isReformatted(before ?? '', after ?? '') && <p class="warn-text">{t.reformatted}</p>}
      <Loaded of={load}>
        {(parts) => (
          <pre class="diff" role="group" aria-label={t.changes} tabIndex={0}>
            {parts.map(({ sign, lines }) => {
              const Tag = TAGS[sign];
              const some =
                lines.length > LINES_SHOWN
                  ? [...lines.slice(0, LINES_SHOWN), t.andMore(lines.length - LINES_SHOWN)]
                  : lines;
              return <Tag>{visible(some.map((line) => `${sign} ${line}\n`).join(''))}</Tag>;
            })}
          </pre>
        )}
      </Loaded>
    </Covered>
  );
}
