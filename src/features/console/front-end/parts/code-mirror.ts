/**
 * The CodeMirror editor. In a shadow root it uses constructed style sheets, which the CSP allows.
 */
import { history, historyKeymap, standardKeymap } from '@codemirror/commands';
import { jsonLanguage } from '@codemirror/lang-json';
import { yamlLanguage } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { Compartment, EditorState } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import type { ValueKind } from '../bytes/value.ts';

export interface EditorOptions {
  readonly text: string;
  readonly kind: ValueKind;
  readonly label: string;
  /** If this is defined, the editor takes the focus, with its cursor at that position. */
  readonly cursor: number | undefined;
  readonly onText: (text: string) => void;
}

const LOOKS = [
  EditorView.theme({
    '&': { height: '32vh' },
    '&.cm-focused': { outline: 'none' },
    '.cm-scroller': { fontFamily: 'var(--mono)' },
    '.cm-content': { caretColor: 'var(--text)' },
    '.cm-gutters': { background: 'var(--ground)', color: 'var(--quiet)', border: 'none' },
  }),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.propertyName, color: 'var(--accent)' },
      { tag: tags.string, color: 'var(--good)' },
      { tag: [tags.number, tags.bool, tags.null], color: 'var(--violet)' },
      { tag: tags.comment, color: 'var(--quiet)' },
    ]),
  ),
];

export interface MountedEditor {
  /** Replaces the whole text, as one undo step. */
  replaceText(text: string): void;
  setKind(kind: ValueKind): void;
  destroy(): void;
}

function languageOf(kind: ValueKind) {
  if (kind === 'json') return jsonLanguage;
  return kind === 'yaml' ? yamlLanguage : [];
}

export function mountEditor(
  host: HTMLElement,
  { text, kind, label, cursor, onText }: EditorOptions,
): MountedEditor {
  const language = new Compartment();
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open', delegatesFocus: true });
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    selection: { anchor: cursor ?? 0 },
    extensions: [
      LOOKS,
      lineNumbers(),
      highlightSpecialChars(),
      history(),
      keymap.of([...standardKeymap, ...historyKeymap]),
      language.of(languageOf(kind)),
      // Preserve the value's line endings.
      EditorState.lineSeparator.of(
        text.includes('\r\n') && !/(?<!\r)\n/.test(text) ? '\r\n' : '\n',
      ),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      EditorView.updateListener.of(
        ({ docChanged, state }) => docChanged && onText(state.sliceDoc()),
      ),
    ],
  });
  // The host delegates its focus to the scroller, which takes no input.
  view.scrollDOM.addEventListener('focus', () => view.focus());
  // A dialog that is still opening moves the focus once more.
  if (cursor !== undefined) queueMicrotask(() => view.focus());
  return {
    replaceText: (next) => {
      const insert = next.replace(/\r?\n/g, view.state.lineBreak);
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } });
    },
    setKind: (next) => view.dispatch({ effects: language.reconfigure(languageOf(next)) }),
    destroy: () => view.destroy(),
  };
}
