/** User preferences, stored in this browser. */
import { effect, signal } from '@preact/signals';

const DEFAULTS = {
  language: navigator.language.startsWith('zh') ? 'zh' : 'en',
  theme: 'system',
  rows: 'dense',
  letters: 'on',
  separator: '/',
};

export type Choices = typeof DEFAULTS;

export const settings = signal(
  Object.fromEntries(
    Object.entries(DEFAULTS).map(([name, value]) => [
      name,
      localStorage.getItem(`etcd-ts ${name}`) ?? value,
    ]),
  ) as Choices,
);

export function choose(choices: Choices): void {
  for (const [name, value] of Object.entries(choices))
    localStorage.setItem(`etcd-ts ${name}`, value);
  if (choices.language === settings.value.language) settings.value = choices;
  else location.reload();
}

effect(() => {
  const { theme, rows, language } = settings.value;
  Object.assign(document.documentElement.dataset, { theme, rows });
  document.documentElement.lang = language;
});
