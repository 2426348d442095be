/** Loaded into members before they start: notes each hand-over, and writes the notes at SIGUSR2. */
import { renameSync, writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { type Message, MessageType } from '../../src/pb/index.ts';
import { MemberNode } from '../../src/server/member/node/member-node.ts';
import { HttpPeerTransport } from '../../src/server/peer/http-peer-transport.ts';
import { WalThread } from '../../src/server/platform/wal-thread/wal-thread.ts';
import type { LogDone, WalBatch } from '../../src/wal/index.ts';
import { type Mark, nowUs } from './marks.ts';

const marks: Mark[] = [];
const mark = (what: string): void => void marks.push([what, nowUs()]);

/** Has `probe` see the arguments of each call of a method first; it may change them in place. */
function before<Args extends unknown[]>(
  owner: object,
  method: string,
  probe: (args: Args) => void,
): void {
  const original = Reflect.get(owner, method) as (...args: Args) => unknown;
  Reflect.set(owner, method, function (this: unknown, ...args: Args) {
    probe(args);
    return original.apply(this, args);
  });
}

function messages(verb: string): (args: [readonly Message[]]) => void {
  return ([all]) => {
    if (all.some(({ entries }) => entries.length > 0)) mark(`${verb} the entry`);
    if (all.some(({ type }) => type === MessageType.MsgAppResp))
      mark(`${verb} the acknowledgement`);
  };
}

before(MemberNode.prototype, 'propose', () => mark('has checked the request'));
before(MemberNode.prototype, 'received', messages('receives'));
before(HttpPeerTransport.prototype, 'send', messages('sends'));
before(WalThread.prototype, 'append', (args: [WalBatch, LogDone]) => {
  const [, done] = args;
  mark('begins to write');
  args[1] = (error) => {
    mark('has synced');
    done(error);
  };
});

process.on('SIGUSR2', () => {
  const path = `${process.env['BENCH_TRACE_FOLDER']}/${process.pid}`;
  writeFileSync(`${path}.part`, JSON.stringify(marks));
  renameSync(`${path}.part`, path);
});

// The command would run the joined program, whose classes are others than those above.
if (isMainThread) await import('../../bin/etcd-ts-main.mts');
