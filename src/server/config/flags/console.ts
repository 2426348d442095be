/** Flags of the console; etcd has none of them. */
import { flag } from '../flag.ts';
import { bool, choice, fail, type Kind, text, urls } from '../kinds.ts';

function parseOrigins(given: string): string {
  const texts = given
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '');
  const origins = texts.map((one) =>
    /^https?:\/\//i.test(one) && URL.canParse(one)
      ? new URL(one).origin
      : fail(`${one} is no origin such as https://ops.example.com`),
  );
  return origins.join();
}

const webOrigins: Kind<string> = {
  ...text,
  parse: parseOrigins,
  fromYaml: (value) =>
    parseOrigins(
      [value]
        .flat()
        .map((one) => text.fromYaml(one))
        .join(),
    ),
};

/** Where `--console` listens. */
export const CONSOLE_URL = 'http://localhost:2382';

export const CONSOLE_FLAGS = {
  console: flag(
    bool,
    false,
    `Serve the web console at ${CONSOLE_URL}, unless --listen-console-urls sets other URLs.`,
  ),
  'listen-console-urls': flag(
    urls(''),
    [],
    'URLs that serve the console for browsers, e.g. http://localhost:2382.',
  ),
  'console-access': flag(
    choice(['auto', 'read-only', 'full']),
    'auto',
    'Who gets in while auth is off. auto: this machine, and trusted certificates; read-only, full: everybody.',
  ),
  'console-label': flag(text, '', 'A word on every page of the console, e.g. production.'),
  'console-origins': flag(webOrigins, '', 'Origins under which a proxy offers the console.'),
} as const;
