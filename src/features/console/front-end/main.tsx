import { render } from 'preact';
import { startSessionPolling } from './api/session.ts';
import { App } from './frame/app.tsx';
import { settings } from './frame/settings.ts';
import { onShortcut } from './frame/shortcuts.ts';
import { speak } from './texts/texts.ts';

addEventListener('keydown', onShortcut);
startSessionPolling();
speak(settings.value.language).then(
  () => render(<App />, document.body),
  // No texts are available in any language.
  () => render(<p role="alert">The console did not load. Reload the page.</p>, document.body),
);
