import { useLayoutEffect, useRef } from 'preact/hooks';
import { useLoad } from '../api/use-load.ts';
import type { EditorOptions, MountedEditor } from './code-mirror.ts';

/**
 * Starts with `text`, and resets to it whenever `replacements` changes. Falls back to a plain text
 * area if the editor cannot be loaded.
 */
export function Editor({ replacements, ...options }: EditorOptions & { replacements: number }) {
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<MountedEditor>();
  const { result, error } = useLoad(() => import('./code-mirror.ts'), []);
  useLayoutEffect(() => {
    if (host.current !== null) editor.current = result?.data.mountEditor(host.current, options);
    return () => editor.current?.destroy();
  }, [result?.data]);
  useLayoutEffect(() => editor.current?.setKind(options.kind), [options.kind]);
  useLayoutEffect(() => {
    if (replacements > 0) editor.current?.replaceText(options.text);
  }, [replacements]);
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
