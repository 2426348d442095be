import { useLayoutEffect, useRef } from 'preact/hooks';
import { useLoad } from '../api/use-load.ts';
import type { EditorOptions } from './code-mirror.ts';

/** Edits the text that it is given first. A plain field takes its place if it cannot be loaded. */
export function Editor(options: EditorOptions) {
  const host = useRef<HTMLDivElement>(null);
  const { result, error } = useLoad(() => import('./code-mirror.ts'), []);
  useLayoutEffect(
    () => (host.current === null ? undefined : result?.data.mountEditor(host.current, options)),
    [result?.data],
  );
  if (error === undefined) return <div class="editor" ref={host} />;
  return (
    <textarea
      class="editor"
      aria-label={options.label}
      value={options.text}
      onInput={({ currentTarget }) => options.onText(currentTarget.value)}
    />
  );
}
