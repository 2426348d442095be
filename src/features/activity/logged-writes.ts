/** Reads the puts and deletes back from the text of a request in the audit log (`messageText`). */
import { EMPTY_BYTES, fromLatin1 } from '../../base/bytes.ts';
import { type AuditedWrite, KVService } from '../../pb/index.ts';

export type LoggedWrite = Omit<AuditedWrite, 'change'>;

export interface LoggedCall {
  readonly call: string;
  readonly request?: string;
  /** Release 0.12 did not log it. */
  readonly succeeded?: boolean;
}

/** The start of a message, a quoted or plain field, or the end of a message. */
const TOKEN = /(\w+):(?:(<)|"((?:[^"\\]|\\.)*)" |([-\w]+) )|> /gy;
const ESCAPED: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

const { Put, DeleteRange } = KVService.methods;
const OUTERMOST: Readonly<Record<string, string>> = {
  [Put.path]: 'request_put',
  [DeleteRange.path]: 'request_delete_range',
};

interface Message {
  readonly name: string;
  readonly fields: Map<string, string>;
}

/** Leaves out the branch of a txn that did not run, and any operation that the log has truncated. */
export function loggedWrites({ call, request = '', succeeded }: LoggedCall): LoggedWrite[] {
  const open: Message[] = [{ name: OUTERMOST[call] ?? '', fields: new Map() }];
  const found: { write: LoggedWrite; branch: string | undefined }[] = [];
  const close = (): void => {
    const message = open.pop();
    // Each nested txn adds two messages: itself, and its branch.
    const write = message && writeOf(message, open.length > 2);
    if (write !== undefined) found.push({ write, branch: open[1]?.name });
  };
  for (const [, name, opens, quoted, plain] of request.matchAll(TOKEN)) {
    if (name === undefined) close();
    else if (opens !== undefined) open.push({ name, fields: new Map() });
    else open.at(-1)?.fields.set(name, quoted ?? plain ?? '');
  }
  const isWhole = !request.endsWith('...');
  if (isWhole) close();
  if (succeeded !== undefined) {
    const ran = succeeded ? 'success' : 'failure';
    return found.filter(({ branch }) => branch === ran).map(({ write }) => write);
  }
  // The call has changed keys, so a branch ran if it alone has writes.
  const isKnown = isWhole && new Set(found.map(({ branch }) => branch)).size === 1;
  return found.map(({ write }) => (isKnown ? write : { ...write, isUncertain: true }));
}

function writeOf({ name, fields }: Message, isUncertain: boolean): LoggedWrite | undefined {
  const isDelete = name === 'request_delete_range';
  if (!isDelete && name !== 'request_put') return undefined;
  return {
    key: unquote(fields.get('key')),
    rangeEnd: unquote(fields.get('range_end')),
    isDelete,
    isUncertain,
    valueSize: isDelete || fields.has('ignore_value') ? -1 : Number(fields.get('value_size') ?? 0),
    lease: BigInt(fields.get('lease') ?? 0),
  };
}

function unquote(text: string | undefined): Uint8Array {
  if (text === undefined) return EMPTY_BYTES;
  return fromLatin1(
    text.replaceAll(/\\([0-7]{3}|.)/g, (_, code: string) =>
      code.length === 3 ? String.fromCharCode(Number.parseInt(code, 8)) : (ESCAPED[code] ?? code),
    ),
  );
}
