import { Check, Copy } from 'lucide';
import { useState } from 'preact/hooks';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';

/** Resolves to false if the page has no clipboard, as without TLS. The user then copies from a prompt. */
export async function writeClipboard(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    prompt(t.copy, text);
    return false;
  }
}

/** A shell command with a copy button. Renders nothing without a `line`. */
export function Command({ line }: { line: string | undefined }) {
  const [copied, setCopied] = useState<string>();
  if (line === undefined) return null;
  const label = copied === line ? t.copied : t.copy;
  const copy = async (): Promise<void> =>
    setCopied((await writeClipboard(line)) ? line : undefined);
  return (
    <p class="command">
      <code>{line.split(/( )/).map((part) => (part === ' ' ? part : <span>{part}</span>))}</code>
      <button
        type="button"
        class="square plain"
        aria-label={label}
        title={label}
        onClick={() => void copy()}
      >
        <Icon of={copied === line ? Check : Copy} />
      </button>
    </p>
  );
}
