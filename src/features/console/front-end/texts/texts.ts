import type { Texts } from './en.ts';
import { useLocale } from './numbers.ts';

/** All texts, in the reader's language. */
export let t: Texts;

/** Loads the texts of `language`, and of no other. Must complete before the first render. */
export async function speak(language: string): Promise<void> {
  const isChinese = language === 'zh';
  t = isChinese ? (await import('./zh.ts')).zh : (await import('./en.ts')).en;
  useLocale(isChinese ? 'zh' : 'en');
}
