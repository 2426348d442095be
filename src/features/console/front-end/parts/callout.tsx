import { CircleCheck, CircleQuestionMark, OctagonAlert, TriangleAlert } from 'lucide';
import type { ComponentChildren } from 'preact';
import { Icon } from './icon.tsx';

export type Severity = 'good' | 'warn' | 'bad' | 'unknown';

export const SEVERITY_ICONS = {
  good: CircleCheck,
  warn: TriangleAlert,
  bad: OctagonAlert,
  unknown: CircleQuestionMark,
};

interface CalloutProps {
  severity: Severity;
  title: string;
  /** Buttons at the end of the row. */
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

/** A status with an icon, so that it does not rely on colour alone. */
export function Callout({ severity, title, actions, children }: CalloutProps) {
  return (
    <div class={`box callout ${severity}`} role={severity === 'bad' ? 'alert' : 'status'}>
      <Icon of={SEVERITY_ICONS[severity]} />
      <div>
        <h2>{title}</h2>
        {children}
      </div>
      {actions !== undefined && <div class="bar">{actions}</div>}
    </div>
  );
}
