/** Commands of etcdctl with `ETCDCTL_API=2`, and what they printed (`test/golden/v2/etcdctl.txt`). */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../project.ts';

export interface Step {
  readonly command: string;
  /** Commands that run while this one waits. */
  readonly meanwhile: readonly string[];
  /** Whether it goes on until it is interrupted. */
  readonly isInterrupted: boolean;
  readonly stdin: string;
  readonly stdout: string;
  readonly stderr: string;
  readonly exit: number;
}

/** The steps below each heading. */
export function transcript(): Map<string, Step[]> {
  const text = readFileSync(join(ROOT, 'test/golden/v2/etcdctl.txt'), 'utf8');
  const sections = text.split(/^## /m).slice(1);
  return new Map(sections.map((section) => [section.split('\n', 1)[0] ?? '', stepsIn(section)]));
}

function stepsIn(section: string): Step[] {
  const found = section.matchAll(/^\$ (.*)\n([^]*?)^\[exit (\d+)\]$/gm);
  return [...found].map(([, line = '', output = '', exit]) => {
    const [command = '', note = ''] = line.split('   # ');
    const meanwhile = /^meanwhile: (.*)/.exec(note)?.[1]?.split('; ') ?? [];
    const lines = output.split('\n').slice(0, -1);
    const textOf = (isError: boolean): string =>
      lines
        .filter((each) => each.startsWith('2> ') === isError)
        .map((each) => `${isError ? each.slice(3) : each}\n`)
        .join('');
    return {
      command,
      meanwhile: meanwhile.filter((each) => each !== 'then Ctrl-C'),
      isInterrupted: meanwhile.includes('then Ctrl-C'),
      stdin: /^stdin: '(.*)'/.exec(note)?.[1] ?? '',
      stdout: textOf(false),
      stderr: textOf(true),
      exit: Number(exit),
    };
  });
}

/** Ids, names and addresses of this run, beside those of the run that is written down. */
export class Aliases {
  readonly #thereOf = new Map<string, string>();

  add(here: string, there: string): void {
    this.#thereOf.set(here, there);
  }

  /** What is written down, with what there is here. */
  here(text: string): string {
    return replaced(text, new Map([...this.#thereOf].map(([here, there]) => [there, here])));
  }

  /** What was printed here, as it would have been there. */
  there(text: string): string {
    return replaced(text, this.#thereOf);
  }
}

/** All at once: a name here may be another one's there. */
function replaced(text: string, names: ReadonlyMap<string, string>): string {
  if (names.size === 0) return text;
  const pattern = new RegExp(
    [...names.keys()].map((name) => name.replaceAll('.', '\\.')).join('|'),
    'g',
  );
  return text.replace(pattern, (name) => names.get(name) ?? name);
}
