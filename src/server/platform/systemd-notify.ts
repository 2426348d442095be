/** Implements `sd_notify`: readiness, shutdown and watchdog datagrams to NOTIFY_SOCKET. */
import { datagramSender, type SendDatagram } from './unix-datagrams.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** A send fails while systemd's queue is full, as it can be while a machine boots. */
const READY_RETRY_MS = 1000;
/** Six pings in a row may fail. */
const PINGS_PER_TIMEOUT = 8;

export type ServiceState = 'READY=1' | 'STOPPING=1';

/** Reports a state. Returns why that failed; `READY=1` is then retried until the next state. */
export type Notify = (state: ServiceState) => string | undefined;

/** Pings the watchdog (`WatchdogSec=`) as long as the event loop runs, if it watches this process. */
function startWatchdogPings(environment: Environment, send: SendDatagram): void {
  const timeoutUs = Number(environment['WATCHDOG_USEC']);
  const watched = environment['WATCHDOG_PID'] ?? String(process.pid);
  if (!(timeoutUs > 0) || watched !== String(process.pid)) return;
  const ping = (): void => void send('WATCHDOG=1');
  ping();
  setInterval(ping, timeoutUs / 1000 / PINGS_PER_TIMEOUT).unref();
}

/** Also starts the watchdog pings. Returns undefined without `NOTIFY_SOCKET`. */
export function startSystemdNotifier(
  environment: Environment,
  senderTo: (address: string) => SendDatagram = datagramSender,
): Notify | undefined {
  const socket = environment['NOTIFY_SOCKET'] ?? '';
  if (socket === '') return undefined;
  const send = senderTo(socket);
  startWatchdogPings(environment, send);
  let retry: NodeJS.Timeout | undefined;
  const notify: Notify = (state) => {
    clearTimeout(retry);
    // MAINPID matters if a wrapper script has started this process.
    const failure = send(`${state}\nMAINPID=${process.pid}`);
    if (failure !== undefined && state === 'READY=1')
      retry = setTimeout(notify, READY_RETRY_MS, state).unref();
    return failure;
  };
  return notify;
}
