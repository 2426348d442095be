import { signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type * as CodeMirror from './code-mirror.ts';

type EditorProps = Omit<CodeMirror.EditorOptions, 'cursor'> & {
  hasFocus: boolean;
  replacements: number;
};

const library = signal<typeof CodeMirror | undefined>(undefined);

/**
 * Starts with `text`, and resets to it whenever `replacements` changes. A plain text area takes the
 * input until CodeMirror has loaded, or if it cannot be loaded.
 */
export function Editor({ replacements, hasFocus, ...options }: EditorProps) {
  const [host, area] = [useRef<HTMLDivElement>(null), useRef<HTMLTextAreaElement>(null)];
  const editor = useRef<CodeMirror.MountedEditor | undefined>(undefined);
  const loaded = library.value;
  const isFocused = area.current === null ? hasFocus : area.current === document.activeElement;
  const cursor = isFocused ? (area.current?.selectionStart ?? 0) : undefined;
  useLayoutEffect(() => {
    area.current?.setSelectionRange(0, 0);
    import('./code-mirror.ts').then(
      (module) => (library.value = module),
      () => undefined,
    );
  }, []);
  useLayoutEffect(() => {
    if (host.current !== null)
      editor.current = loaded?.mountEditor(host.current, { ...options, cursor });
    return () => editor.current?.destroy();
  }, [loaded]);
  useLayoutEffect(() => editor.current?.setKind(options.kind), [options.kind]);
  useLayoutEffect(() => {
    if (replacements > 0) editor.current?.replaceText(options.text);
  }, [replacements]);
  if (loaded !== undefined) return <div class="editor" ref={host} />;
  return (
    <textarea
      ref={area}
      class="editor"
      aria-label={options.label}
      autofocus={hasFocus}
      // A text area would change the line endings.
      readOnly={options.text.includes('\r')}
      value={options.text}
      onInput={({ currentTarget }) => options.onText(currentTarget.value)}
    />
  );
}
