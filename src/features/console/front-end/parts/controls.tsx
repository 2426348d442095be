/** Buttons, form fields and tables. */
import type { IconNode } from 'lucide';
import type { ComponentChildren, InputHTMLAttributes } from 'preact';
import { useId, useState } from 'preact/hooks';
import { Icon } from './icon.tsx';
import { attempt } from './notice.tsx';

interface ButtonProps {
  /** A failure is shown as a notification. */
  act: () => unknown;
  letter?: string | undefined;
  icon?: IconNode;
  isMain?: boolean;
  isDanger?: boolean;
  isPressed?: boolean;
  hasFocus?: boolean;
  children: ComponentChildren;
}

export function Button({
  act,
  letter,
  icon,
  isMain = false,
  isDanger = false,
  isPressed,
  hasFocus,
  children,
}: ButtonProps) {
  return (
    <button
      type="button"
      class={`${isMain ? 'main' : ''} ${isDanger ? 'danger' : ''}`}
      data-key={letter}
      title={letter}
      aria-pressed={isPressed}
      autofocus={hasFocus}
      onClick={() => void attempt(act)}
    >
      {icon !== undefined && <Icon of={icon} />}
      {children}
    </button>
  );
}

export function IconButton({
  act,
  letter,
  icon,
  isPressed,
  label,
}: Omit<ButtonProps, 'children'> & { icon: IconNode; label: string }) {
  return (
    <button
      type="button"
      class="square plain"
      data-key={letter}
      title={letter === undefined ? label : `${label} (${letter})`}
      aria-label={label}
      aria-pressed={isPressed}
      onClick={() => void attempt(act)}
    >
      <Icon of={icon} />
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

/** A checkbox that must be ticked before its form can be submitted. */
export function Consent({ label, name }: { label: string; name?: string }) {
  return (
    <label class="check">
      <input type="checkbox" name={name} required /> {label}
    </label>
  );
}

interface ChoiceProps {
  label: string;
  name?: string;
  /** The initial value. It is also selected when the user's option is no longer offered. */
  value?: string;
  /** Shown until the user selects an option, which is then required. */
  placeholder?: string;
  options: Readonly<Record<string, string>>;
  onChoice?: (value: string) => void;
}

export function Choice({ label, name, value, placeholder, options, onChoice }: ChoiceProps) {
  const id = useId();
  const initial = value ?? (placeholder === undefined ? (Object.keys(options)[0] ?? '') : '');
  const [chosen, setChosen] = useState(initial);
  if (chosen !== initial && !Object.hasOwn(options, chosen)) setChosen(initial);
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        name={name}
        value={chosen}
        required={placeholder !== undefined}
        onInput={({ currentTarget }) => {
          setChosen(currentTarget.value);
          onChoice?.(currentTarget.value);
        }}
      >
        {placeholder !== undefined && <option value="">{placeholder}</option>}
        {Object.entries(options).map(([one, text]) => (
          <option key={one} value={one}>
            {text}
          </option>
        ))}
      </select>
    </div>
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

/** Returns the value of a form field by its name; empty if there is no such field. */
export type FormValues = (name: string) => string;

export function formValues(form: HTMLFormElement | null): FormValues {
  const data = new FormData(form ?? undefined);
  return (name) => (data.get(name) ?? '') as string;
}

/** Handles a submit event in the page. */
export function submitted(event: Event): FormValues {
  event.preventDefault();
  return formValues(event.currentTarget as HTMLFormElement);
}
