/** The process of the noisy clients. Its argument is the endpoints, and it runs until it is killed. */
import { KVService } from '../../src/pb/index.ts';
import type { Session } from '../../src/server/client/session.ts';
import { clientsOf, VALUE } from './clients.ts';

const { Put, Range } = KVService.methods;
/** Per client. The next request follows at once, whatever the response. */
const IN_FLIGHT = 10;

/** Puts, and lists of a thousand keys. */
async function makeNoise(client: Session): Promise<never> {
  for (;;) {
    await client.call(Put, { key: Buffer.from('/noisy/1'), value: VALUE }).catch(() => undefined);
    await client
      .call(Range, { key: Buffer.from('/noisy/'), rangeEnd: Buffer.from('/noisy0') })
      .catch(() => undefined);
  }
}

for (const client of clientsOf(process.argv[2] ?? ''))
  for (let at = 0; at < IN_FLIGHT; at++) void makeNoise(client);
