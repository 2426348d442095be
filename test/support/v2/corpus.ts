/** Requests to the v2 API, with responses recorded from etcd (`test/golden/v2`). */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../project.ts';

interface CorpusAnswer {
  readonly status: number;
  readonly response_headers: Readonly<Record<string, string>>;
  readonly response_body: string;
}

export interface CorpusCase extends CorpusAnswer {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly sleep_ms?: number;
  readonly repeat?: number;
  readonly answered_by?: string;
  readonly unordered?: boolean;
  readonly etcd34?: CorpusAnswer;
}

/** Answers of 3.4 count where they differ: 3.5 has broken updates of directories. */
export function corpus(): CorpusCase[] {
  const text = readFileSync(join(ROOT, 'test/golden/v2/requests.jsonl'), 'utf8');
  const cases = text.trimEnd().split('\n');
  return cases.map((line) => {
    const read = JSON.parse(line) as CorpusCase;
    return { ...read, ...read.etcd34 };
  });
}

/** What placeholders stand for that can be anything of their kind. */
const KINDS: Readonly<Record<string, string>> = {
  N: '\\d+',
  ANY: '[^]*',
  EXPIRATION: '\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(?:\\.\\d{0,8}[1-9])?Z',
  TIME: '\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(?:\\.\\d{0,8}[1-9])?Z',
  DURATION: '(?:\\d+h)?(?:\\d+m)?[\\d.]+(?:s|ms|µs|ns)',
  VERSION: '\\d+\\.\\d+\\.\\d+',
};
const PLACEHOLDER = /(\{[A-Z][A-Z\d_]*\})/;

/** What the placeholders stand for that have one value throughout: ids, names and URLs. */
export class Placeholders {
  readonly #values: Map<string, string>;

  constructor(values: Readonly<Record<string, string>>) {
    this.#values = new Map(Object.entries(values));
  }

  filled(text: string): string {
    return text
      .split(PLACEHOLDER)
      .map((part) => this.#values.get(part.slice(1, -1)) ?? part)
      .join('');
  }

  /** Whether `text` is what is wanted. An id that is new, `{NEW}`, is known from then on. */
  matches(wanted: string, text: string): boolean {
    const parts = this.filled(wanted).split(PLACEHOLDER);
    const learnt: string[] = [];
    const pattern = parts.map((part, at) => {
      if (at % 2 === 0) return part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
      const kind = KINDS[part.slice(1, -1)];
      if (kind !== undefined) return kind;
      learnt.push(part.slice(1, -1));
      return '([\\da-f]{1,16})';
    });
    const found = new RegExp(`^${pattern.join('')}$`).exec(text);
    for (const [at, name] of learnt.entries()) this.#learn(name, found?.[at + 1]);
    return found !== null;
  }

  #learn(name: string, value: string | undefined): void {
    if (value !== undefined) this.#values.set(name, value);
  }
}
