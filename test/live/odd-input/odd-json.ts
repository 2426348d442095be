/** JSON documents with a mistake. Their strings are byte strings, and so is the result. */
import { type Draw, isOdd } from './draw.ts';
import { oddInteger, oddText } from './odd-values.ts';

/** JSON that is written as it is, or replaced as a whole. */
export class Verbatim {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export function jsonNumber(value: bigint): unknown {
  return new Verbatim(String(value));
}

const LITERALS = [
  ['null', 'null', 'true', '[]', '{}', '[null]', '[[]]', '[{}]', '""', '"\\ud800"'],
  ['1.5', '-0', '1e400', '1e-400', '{"__proto__":null}', '{"toString":1,"valueOf":1}'],
  ['['.repeat(20_000) + ']'.repeat(20_000)],
].flat();

export function jsonText(value: unknown): string {
  if (value instanceof Verbatim) return value.text;
  if (Array.isArray(value)) return `[${value.map(jsonText).join()}]`;
  if (!isContainer(value)) return JSON.stringify(value ?? null);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return `{${fields.map(([name, field]) => `${JSON.stringify(name)}:${jsonText(field)}`).join()}}`;
}

/** The text of `value`, with a mistake as often as `draw` asks for one. */
export function oddJson(draw: Draw, value: unknown): string {
  const { random } = draw;
  if (!isOdd(draw)) return jsonText(value);
  if (random.chance(850)) return jsonText(withOddPart(draw, value, false));
  const text = jsonText(value);
  const cut = text.slice(0, random.below(text.length));
  return random.pick([cut, `\xef\xbb\xbf${text}`, text + text, `${text},`, oddText(random)]);
}

function withOddPart(draw: Draw, value: unknown, isUrl: boolean): unknown {
  const { random, scene } = draw;
  const names = isContainer(value) ? Object.keys(value) : [];
  if (isContainer(value) && names.length > 0 && random.chance(850)) {
    const name = random.pick(names);
    const part = random.chance(100)
      ? undefined
      : withOddPart(draw, value[name], isUrl || /urls?$/i.test(name));
    return Object.assign(Array.isArray(value) ? [...value] : { ...value }, { [name]: part });
  }
  if (random.chance(400)) return new Verbatim(random.pick(LITERALS));
  if (isUrl) return scene.urls.odd(random);
  const isText = random.chance(typeof value === 'string' ? 800 : 200);
  return isText ? oddText(random) : jsonNumber(oddInteger(random));
}

function isContainer(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !(value instanceof Verbatim);
}
