/**
 * Tells systemd that the process is ready, stops or lives, as `sd_notify` does: by a datagram to
 * the unix socket that NOTIFY_SOCKET names. Node has no such sockets, so that a program of the
 * system sends it.
 *
 * Systemd heeds a service's main process alone, unless the unit says otherwise, and asks the kernel
 * who sent a datagram. A program that runs as root may send in the name of our process; without
 * root the unit needs `NotifyAccess=all`.
 */
import { execFile, spawn } from 'node:child_process';

export type ServiceState = 'READY=1' | 'STOPPING=1';

/** The program that has sent a notification, or why each of them failed. */
export type Notified = { readonly sender: string } | { readonly failures: readonly string[] };

export interface Notification {
  /** The socket's path, or `@` and the name of an abstract socket. */
  readonly socket: string;
  readonly state: ServiceState;
  /** How long all programs together may take. */
  readonly timeoutMs: number;
}

/** A program that may be on this system, and how it is told to send a notification. */
interface Sender {
  readonly command: string;
  arguments(notification: Notification): readonly string[];
}

const PYTHON = `
import os, socket, struct, sys
address, state, pid = sys.argv[1:]
sender = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
sender.connect("\\0" + address[1:] if address[0] == "@" else address)
claim = struct.pack("3i", int(pid), os.getuid(), os.getgid())
try:
    sender.sendmsg([state.encode()], [(socket.SOL_SOCKET, socket.SCM_CREDENTIALS, claim)])
except PermissionError:
    sender.send(state.encode())
`;

const PERL = `
my ($address, $state) = @ARGV;
$address =~ s/^@/\\0/;
socket(my $sender, AF_UNIX, SOCK_DGRAM, 0) or die "socket: $!";
connect($sender, pack_sockaddr_un($address)) or die "connect: $!";
defined(send($sender, $state, 0)) or die "send: $!";
`;

/**
 * Has `systemd-notify` not wait until systemd has dealt with the message; only as root. Without
 * root systemd looks up the unit that the sender itself belongs to: a sender that is gone by then
 * belongs to none, and its message is dropped.
 */
const HASTE = process.getuid?.() === 0 ? ['--no-block'] : [];

/** Programs that can send a notification, in the order in which they are tried. */
export const SENDERS: readonly Sender[] = [
  {
    command: 'systemd-notify',
    arguments: ({ state }) => [...HASTE, `--pid=${process.pid}`, state],
  },
  {
    // For versions before 246, which know no `--no-block` and never wait.
    command: 'systemd-notify',
    arguments: ({ state }) => [`--pid=${process.pid}`, state],
  },
  {
    command: 'python3',
    arguments: ({ socket, state }) => ['-I', '-c', PYTHON, socket, state, String(process.pid)],
  },
  { command: 'perl', arguments: ({ socket, state }) => ['-MSocket', '-e', PERL, socket, state] },
];

/** Sends a notification by the first program that can. Never rejects; takes `timeoutMs` at most. */
export async function notifySystemd(
  notification: Notification,
  senders: readonly Sender[] = SENDERS,
): Promise<Notified> {
  const deadlineMs = performance.now() + notification.timeoutMs;
  const failures: string[] = [];
  for (const sender of senders) {
    const remainingMs = Math.ceil(deadlineMs - performance.now());
    if (remainingMs <= 0) break;
    const failure = await failureOf(sender, notification, remainingMs);
    if (failure === undefined) return { sender: sender.command };
    failures.push(`${sender.command}: ${failure}`);
  }
  return { failures };
}

/** Runs one program. Resolves with why it failed, or with undefined when it has sent. */
function failureOf(
  sender: Sender,
  notification: Notification,
  timeoutMs: number,
): Promise<string | undefined> {
  const options = {
    env: { PATH: process.env['PATH'], NOTIFY_SOCKET: notification.socket },
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  } as const;
  return new Promise((resolve) => {
    execFile(
      sender.command,
      sender.arguments(notification),
      options,
      (error, _output, complaint) => {
        if (error === null) resolve(undefined);
        else if (error.killed === true) resolve(`timed out after ${timeoutMs} ms`);
        else resolve(complaint.trim() || error.message);
      },
    );
  });
}

/** The messenger's script: sends each line it reads to systemd, in the name of process `$1`. */
const MESSENGER = 'while read -r state; do systemd-notify "--pid=$1" "$state"; done';

/**
 * Keeps systemd's watchdog (`WatchdogSec=` of a unit) content for as long as the event loop turns.
 * Does nothing unless the unit has a watchdog that watches this process.
 *
 * One messenger, started while our process is small, passes every sign of life on. To start a
 * program for each would hold up requests: by a quarter of a second once our process has 2 GB.
 */
export function keepWatchdog(environment: Readonly<Record<string, string | undefined>>): void {
  const timeoutUs = Number(environment['WATCHDOG_USEC']);
  const watched = environment['WATCHDOG_PID'] ?? String(process.pid);
  if (!(timeoutUs > 0) || watched !== String(process.pid)) return;
  const messenger = spawn('/bin/sh', ['-c', MESSENGER, 'sh', watched], {
    env: { PATH: environment['PATH'], NOTIFY_SOCKET: environment['NOTIFY_SOCKET'] },
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  // Systemd ends the messenger together with us. Should it be gone before, systemd hears no more of
  // us and restarts the service, as it would if we hung.
  messenger.on('error', () => undefined);
  messenger.stdin.on('error', () => undefined);
  setInterval(() => messenger.stdin.write('WATCHDOG=1\n'), timeoutUs / 2000).unref();
}
