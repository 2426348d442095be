import { en, type Texts } from './en.ts';
import { useLocale } from './numbers.ts';

/** All texts, in the reader's language. */
export let t: Texts = en;

/** To be called before anything is drawn. */
export async function speak(language: string): Promise<void> {
  if (language !== 'zh') return;
  t = (await import('./zh.ts')).zh;
  useLocale('zh');
}
