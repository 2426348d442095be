/**
 * Classifies header fields by RFC 9113 sections 8.2 and 8.3. The kind is computed when a field is
 * created, so indexed fields are validated by integer comparisons alone.
 */

/**
 * Ordered for range checks: regular fields up to `contentLength`, then pseudo-headers up to
 * `otherPseudo`, then forbidden fields.
 */
export const HeaderKind = {
  regular: 0,
  /** `te: trailers`, the one connection-specific field that is allowed. */
  te: 1,
  /** `content-length` with 1 to 15 digits. */
  contentLength: 2,
  method: 3,
  scheme: 4,
  authority: 5,
  path: 6,
  status: 7,
  /** Any other name that begins with a colon. */
  otherPseudo: 8,
  /** An HTTP/1 hop-by-hop header, or `te` with a value other than `trailers`. */
  connectionSpecific: 9,
  /** Empty, with an upper-case letter, or not a token. */
  invalidName: 10,
  /** The name is valid, but the value is not allowed for it. */
  invalidValue: 11,
} as const;

export type HeaderKind = (typeof HeaderKind)[keyof typeof HeaderKind];

const KNOWN_NAMES: ReadonlyMap<string, HeaderKind> = new Map<string, HeaderKind>([
  [':method', HeaderKind.method],
  [':scheme', HeaderKind.scheme],
  [':authority', HeaderKind.authority],
  [':path', HeaderKind.path],
  [':status', HeaderKind.status],
  ['te', HeaderKind.te],
  ['content-length', HeaderKind.contentLength],
  ['connection', HeaderKind.connectionSpecific],
  ['keep-alive', HeaderKind.connectionSpecific],
  ['proxy-connection', HeaderKind.connectionSpecific],
  ['transfer-encoding', HeaderKind.connectionSpecific],
  ['upgrade', HeaderKind.connectionSpecific],
]);

/** Classes of characters, as bits of CLASSES. */
const LOWER_TOKEN = 1;
const TOKEN = 2;
const VALUE = 4;
const VISIBLE = 8;
const DIGIT = 16;

const CLASSES = new Uint8Array(256);
for (let unit = 0; unit < 256; unit++) {
  const character = String.fromCharCode(unit);
  const isToken = /[!#$%&'*+\-.^_`|~0-9A-Za-z]/.test(character);
  const isVisible = unit > 0x20 && unit !== 0x7f;
  CLASSES[unit] =
    (isToken && !/[A-Z]/.test(character) ? LOWER_TOKEN : 0) |
    (isToken ? TOKEN : 0) |
    (isVisible || /[ \t]/.test(character) ? VALUE : 0) |
    (isVisible ? VISIBLE : 0) |
    (/[0-9]/.test(character) ? DIGIT : 0);
}

/** Classifies a field by its name alone; never returns `invalidValue`. */
export function kindOfName(name: string): HeaderKind {
  const known = KNOWN_NAMES.get(name);
  if (known !== undefined) return known;
  if (name.startsWith(':')) return HeaderKind.otherPseudo;
  return isMadeOf(name, LOWER_TOKEN) ? HeaderKind.regular : HeaderKind.invalidName;
}

/** Classifies a field, given the result of `kindOfName`. Scans only the value. */
export function kindOfField(nameKind: HeaderKind, value: string): HeaderKind {
  switch (nameKind) {
    case HeaderKind.method:
      return isMadeOf(value, TOKEN) ? nameKind : HeaderKind.invalidValue;
    case HeaderKind.path:
      return isMadeOf(value, VISIBLE) ? nameKind : HeaderKind.invalidValue;
    case HeaderKind.contentLength:
      return value.length <= 15 && isMadeOf(value, DIGIT) ? nameKind : HeaderKind.invalidValue;
    case HeaderKind.te:
      return value === 'trailers' ? nameKind : HeaderKind.connectionSpecific;
    case HeaderKind.regular:
    case HeaderKind.scheme:
    case HeaderKind.authority:
    case HeaderKind.status:
      return isFieldValue(value) ? nameKind : HeaderKind.invalidValue;
    default:
      return nameKind;
  }
}

/** Whether the value has no control character but HTAB, and no white space at either end. */
function isFieldValue(value: string): boolean {
  if (value === '') return true;
  return (
    isMadeOf(value, VALUE) && !isWhiteSpace(value, 0) && !isWhiteSpace(value, value.length - 1)
  );
}

function isWhiteSpace(text: string, at: number): boolean {
  const unit = text.charCodeAt(at);
  return unit === 0x20 || unit === 0x09;
}

/** Whether `text` is non-empty and all its characters are in `characterClass`. */
function isMadeOf(text: string, characterClass: number): boolean {
  for (let at = 0; at < text.length; at++) {
    if (((CLASSES[text.charCodeAt(at)] as number) & characterClass) === 0) return false;
  }
  return text !== '';
}
