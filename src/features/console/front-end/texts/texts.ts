import { en, type Texts } from './en.ts';
import { useLocale } from './numbers.ts';

/** All texts, in the reader's language. */
export let t: Texts = en;

/** Loads the texts for `language`. Must be called before the first render. */
export async function speak(language: string): Promise<void> {
  if (language !== 'zh') return;
  t = (await import('./zh.ts')).zh;
  useLocale('zh');
}
