/** Finds the flags that a misplaced or misspelled setting stands for. */
import { KNOWN_FLAGS, type KnownFlag, knownFlag } from '../flag-table.ts';
import { editDistance } from '../nearest-name.ts';
import type { Assignment } from '../sources/assignment.ts';

/** A name under which a flag can be meant, split into lower-case words. */
interface Candidate {
  readonly words: readonly string[];
  readonly flag: KnownFlag;
}

/** Flags of etcd 3.3, whose values have the same meaning under the current name. */
const RENAMED: Readonly<Record<string, KnownFlag>> = {
  'ca-file': knownFlag('trusted-ca-file'),
  'peer-ca-file': knownFlag('peer-trusted-ca-file'),
};

/** Each flag under its name, and under the whole path of each of its YAML keys. */
const BY_NAME: readonly Candidate[] = [...KNOWN_FLAGS.values()].flatMap((flag) =>
  [...new Set([flag.name, ...flag.yamlKeys])].map((name) => candidate(name, flag)),
);

/** No flag has a longer name, so the time for comparing is bounded. */
const NAME_LENGTH_MAX = 100;
const AGE_RECIPIENT = /^age1[a-z\d]{58}/;

export function intendedExactly(name: string, text: string): Assignment[] {
  const flag = RENAMED[name] ?? KNOWN_FLAGS.get(name);
  return flag === undefined ? [] : assignmentOf(flag, text);
}

/**
 * Other programs own `ETCD_*` variables too, such as `ETCD_CA_CERT_FILE` and `ETCD_ROOT_PASSWORD`.
 * Their values are paths and secrets, so only a switch can be meant by different words.
 */
export function intendedByVariable(variable: string, text: string): Assignment[] {
  const words = wordsOf(variable.replace(/^ETCD(_?TS)?_/, ''));
  return intended([words], BY_NAME, text, ({ kind }) => kind.standsAlone);
}

export function intendedByKey(path: readonly string[], value: unknown): Assignment[] {
  const names = path.flatMap((key) => key.split('.'));
  const [whole, last] = [wordsOf(names.join('-')), wordsOf(names.at(-1) ?? '')];
  const spellings = [whole, last].map((words) => (words[0] === 'etcd' ? words.slice(1) : words));
  const sections = names.slice(0, -1).join('.').toLowerCase();
  // At the top level, `cert-file` is the client port's flag. In the peers' section it is theirs.
  const inSection = keysIn(sectionPattern(sections));
  const [preferred, others] = sections === '' ? [BY_NAME, inSection] : [inSection, BY_NAME];
  const isShadowed = ({ words }: Candidate): boolean =>
    preferred.some((other) => other.words.join() === words.join());
  const candidates = [...preferred, ...others.filter((one) => !isShadowed(one))];
  return intended(spellings, candidates, value, () => true);
}

/** The known sections that `sections` may stand for. */
function sectionPattern(sections: string): RegExp {
  if (sections.includes('discovery')) return /^discovery-config\./;
  if (sections.includes('peer')) return /^peer-transport-security\./;
  return sections.includes('client') ? /^client-transport-security\./ : /-transport-security\./;
}

function keysIn(section: RegExp): Candidate[] {
  return [...KNOWN_FLAGS.values()].flatMap((flag) =>
    flag.yamlKeys
      .filter((key) => section.test(key))
      .map((key) => candidate(key.slice(key.lastIndexOf('.') + 1), flag)),
  );
}

function candidate(name: string, flag: KnownFlag): Candidate {
  return { words: wordsOf(name), flag: RENAMED[flag.name] ?? flag };
}

/** Assigns `value` to the nearest candidates that can take it. */
function intended(
  spellings: readonly (readonly string[])[],
  candidates: readonly Candidate[],
  value: unknown,
  mayDifferByWord: (flag: KnownFlag) => boolean,
): Assignment[] {
  const near = spellings
    .filter((words) => words.join('').length <= NAME_LENGTH_MAX)
    .flatMap((words) =>
      candidates.flatMap(({ words: target, flag }) => {
        const rank =
          typoRank(words, target) ?? (mayDifferByWord(flag) ? wordRank(words, target) : undefined);
        return rank === undefined ? [] : assignmentOf(flag, value).map((one) => ({ one, rank }));
      }),
    );
  const best = Math.min(...near.map(({ rank }) => rank));
  if (best > 0 && AGE_RECIPIENT.test(String([value].flat()[0])))
    return assignmentOf(knownFlag('backup-age-recipients'), value);
  return near.filter(({ rank }) => rank === best).map(({ one }) => one);
}

const TYPOS_MAX = 2;

/** The number of typing errors, if it is small for the length of `target`. */
function typoRank(words: readonly string[], target: readonly string[]): number | undefined {
  const [given, meant] = [words.join(''), target.join('')];
  const allowed = meant.length < 7 ? 0 : meant.length < 16 ? 1 : TYPOS_MAX;
  return editDistance(given, meant, allowed);
}

/** For a name of three or more words: one missing or extra word ranks before a different one. */
function wordRank(words: readonly string[], target: readonly string[]): number | undefined {
  if (target.length < 3 || editDistance(words, target, 1) !== 1) return undefined;
  if (words.includes('peer') && !target.includes('peer')) return undefined;
  return TYPOS_MAX + (words.length === target.length ? 2 : 1);
}

/** Splits at anything but letters and digits, such as a no-break space, and between camelCase words. */
function wordsOf(name: string): string[] {
  const separated = name.replace(/([a-z])(?=[A-Z])/g, '$1-').toLowerCase();
  return separated.match(/[a-z\d]+/g) ?? [];
}

/** Empty if `flag` cannot take the value, as YAML or as text. */
function assignmentOf(flag: KnownFlag, value: unknown): Assignment[] {
  if (value === '' || value === null) return [];
  try {
    const { kind } = flag;
    return [{ flag, value: typeof value === 'string' ? kind.parse(value) : kind.fromYaml(value) }];
  } catch {
    const isTextList = Array.isArray(value) && value.every((item) => typeof item === 'string');
    return isTextList ? assignmentOf(flag, value.join()) : [];
  }
}
