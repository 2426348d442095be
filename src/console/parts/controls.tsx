/** Buttons, fields and other small things that all pages have. */
import type { ComponentChildren, InputHTMLAttributes } from 'preact';
import { useId, useState } from 'preact/hooks';
import { t } from '../texts/texts.ts';
import { attempt, tell } from './notice.tsx';

interface ButtonProps {
  /** If it fails, the notice at the foot of the page says why. */
  act: () => unknown;
  letter?: string;
  isMain?: boolean;
  isPressed?: boolean;
  children: ComponentChildren;
}

export function Button({ act, letter, isMain = false, isPressed, children }: ButtonProps) {
  return (
    <button
      type="button"
      class={isMain ? 'main' : ''}
      data-key={letter}
      title={letter}
      aria-pressed={isPressed}
      onClick={() => void attempt(act)}
    >
      {children}
    </button>
  );
}

export function Field({
  label,
  ...input
}: { label: string } & InputHTMLAttributes<HTMLInputElement>) {
  return (
    <label class="field">
      {label}
      <input autocomplete="off" autocapitalize="off" spellcheck={false} {...input} />
    </label>
  );
}

interface ChoiceProps {
  label: string;
  name?: string;
  /** The one that is chosen at first. */
  value?: string;
  options: Readonly<Record<string, string>>;
  onChoice?: (value: string) => void;
}

export function Choice({ label, name, value, options, onChoice }: ChoiceProps) {
  const id = useId();
  const [chosen, setChosen] = useState(value ?? Object.keys(options)[0]);
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        name={name}
        value={chosen}
        onChange={({ currentTarget }) => {
          setChosen(currentTarget.value);
          onChoice?.(currentTarget.value);
        }}
      >
        {Object.entries(options).map(([one, text]) => (
          <option value={one}>{text}</option>
        ))}
      </select>
    </div>
  );
}

/** Buttons for what is seldom needed, behind one. */
export function More({
  label = t.more,
  children,
}: {
  label?: string;
  children: ComponentChildren;
}) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        aria-expanded={isOpen}
        aria-label={label}
        onClick={() => setOpen(!isOpen)}
      >
        {t.more}
      </button>
      <span class="more" hidden={!isOpen}>
        {children}
      </span>
    </>
  );
}

export function Table({
  label,
  heads,
  children,
}: {
  label: string;
  heads: readonly string[];
  children: ComponentChildren;
}) {
  return (
    <div class="scroll" role="group" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {heads.map((head) => (
              <th scope="col">{head}</th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

export async function copy(text: string): Promise<void> {
  // Without TLS a page has no clipboard.
  if (!isSecureContext) return void prompt(t.copy, text);
  await navigator.clipboard.writeText(text);
  tell(t.copied);
}

/** A line for a shell, ready to copy. */
export function Command({ line }: { line: string }) {
  return (
    <p class="command">
      <code>{line}</code>
      <Button act={() => copy(line)}>{t.copy}</Button>
    </p>
  );
}

export function download(name: string, from: string | Uint8Array): void {
  const href =
    typeof from === 'string'
      ? from
      : URL.createObjectURL(new Blob([from.slice()], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** Keeps a form from being sent, and gives its fields by name. */
export function submitted(event: Event): (name: string) => string {
  event.preventDefault();
  const data = new FormData(event.currentTarget as HTMLFormElement);
  return (name) => (data.get(name) ?? '') as string;
}
