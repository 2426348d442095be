import type { IconNode } from 'lucide';
import { h } from 'preact';

/** A decorative icon from Lucide, in the colour and size of the text around it. */
export function Icon({ of }: { of: IconNode }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      {of.map(([tag, attributes]) => h(tag, attributes))}
    </svg>
  );
}
