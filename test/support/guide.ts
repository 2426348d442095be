/**
 * Runs the commands of a guide as they stand in its Markdown: all `sh` blocks in one bash, in a folder
 * and a network of their own, where the machines of the guide (10.0.0.1 to 10.0.0.4) are this one. A
 * block without a language is what the block before it prints; `…` in it stands for anything.
 */

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ETCD_TS, realTool, run, temporaryFolder } from './processes.ts';
import { ROOT } from './project.ts';

const TIMEOUT_S = 240;

export interface Step {
  readonly commands: string;
  /** Of the block in the file. */
  readonly line: number;
  readonly output: string | undefined;
}

/** The commands of a guide, in order. */
export function stepsOf(markdown: string): Step[] {
  const steps: Step[] = [];
  for (const block of markdown.matchAll(/^```(\w*)\n([^]*?)^```$/gm)) {
    const [, language = '', text = ''] = block;
    const last = steps.at(-1);
    if (language === 'sh') {
      const line = markdown.slice(0, block.index).split('\n').length;
      steps.push({ commands: text, line, output: undefined });
    } else if (language === '' && last !== undefined) {
      steps[steps.length - 1] = { ...last, output: text };
    }
  }
  return steps;
}

/** Whether a text is what a guide shows; frames of tables are drawn in two ways by etcdctls. */
export function looksLike(text: string, shown: string): boolean {
  const plain = (lines: string): string =>
    lines
      .replaceAll('─', '-')
      .replaceAll('│', '|')
      .replace(/[┌┬┐├┼┤└┴┘]/g, '+')
      .replace(/[ \t]+$/gm, '')
      .trimEnd();
  const pattern = plain(shown)
    .split(/\s*…\s*/)
    .map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  return new RegExp(`^${pattern.join('[^]*?')}$`).test(plain(text));
}

const SESSION = `
set -eo pipefail
trap 'tail -n 5 *.log | cut -c1-400' ERR
ip link set lo up
for host in 1 2 3 4; do ip address add "10.0.0.$host/32" dev lo; done

read_on() { # as somebody does, when what a block has started serves
  local job tries
  sleep 0.1
  for job in $(jobs -pr); do
    grep -qaP '(^|/)etcd(-ts)?\\x00|^etcd(-ts)? ' "/proc/$job/cmdline" || continue
    for tries in {1..300}; do
      ! grep -qE 'ready to (serve|proxy) client requests|started gRPC proxy' "/proc/$job/fd/2" || break
      sleep 0.1
    done
  done
}
`;

const NAMESPACES = ['--net', '--pid', '--mount', '--fork', '--kill-child', '--mount-proc'];

export interface GuideOptions {
  /** The etcdctl to use instead of the newest one. */
  readonly etcdctl?: string | undefined;
  /** Adapts the guide's text to this machine. */
  readonly edit?: (markdown: string) => string;
}

/** Fails with the first block that fails, or prints something else than the guide says. */
export async function followGuide(
  path: string,
  { etcdctl, edit }: GuideOptions = {},
): Promise<void> {
  const markdown = readFileSync(path, 'utf8');
  const steps = stepsOf(edit?.(markdown) ?? markdown);
  assert.ok(steps.length > 0, 'a guide has commands');
  const folder = temporaryFolder();
  const outputs = join(folder, 'outputs');
  const work = join(folder, 'work');
  const bin = join(folder, 'bin');
  try {
    for (const each of [outputs, work, bin]) mkdirSync(each);
    symlinkSync(ETCD_TS, join(bin, 'etcd-ts'));
    symlinkSync(ETCD_TS.replace(/etcd-ts\.js$/, 'etcdutl-ts.js'), join(bin, 'etcdutl-ts'));
    if (etcdctl !== undefined) symlinkSync(etcdctl, join(bin, 'etcdctl'));
    const script = steps.map(
      ({ commands }, at) => `exec >${outputs}/${at} 2>&1\n${commands}read_on\n`,
    );
    // In memory: starts need not wait for a disk that others keep busy.
    const place = `mount -t tmpfs tmpfs ${work}\ncd ${work}\nln -s ${ROOT}/contrib ${ROOT}/dist .\n`;
    writeFileSync(join(folder, 'session'), SESSION + place + script.join(''));
    const command = ['unshare', ...NAMESPACES, 'bash', join(folder, 'session')];
    const { code } = await run('timeout', ['--signal=KILL', String(TIMEOUT_S), ...command], {
      env: {
        PATH: [bin, toolFolder(), process.env['PATH']].join(':'),
        ETCDCTL_DIAL_TIMEOUT: '20s',
        ETCDCTL_COMMAND_TIMEOUT: '20s',
      },
      timeoutMs: TIMEOUT_S * 2000,
    });
    for (const [at, { output, line }] of steps.entries()) {
      const place = `${basename(path)}:${line}`;
      const file = join(outputs, String(at));
      const printed = existsSync(file) ? readFileSync(file, 'utf8') : '';
      const isLast = !existsSync(join(outputs, String(at + 1)));
      if (isLast) assert.equal(code, 0, `${place} failed, having printed:\n${printed}`);
      if (output === undefined || looksLike(printed, output)) continue;
      assert.fail(`${place} printed\n${printed}and not\n${output}`);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function toolFolder(): string {
  const etcdctl = realTool('etcdctl') ?? assert.fail('there is an etcdctl');
  return join(etcdctl, '..');
}
