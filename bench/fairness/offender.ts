/** The offender's process. Its arguments are the endpoints and an offence. It runs until it is killed. */
import { KVService } from '../../src/pb/index.ts';
import { clientOf, keysOf, OFFENDER } from './clients.ts';
import { OFFENCES, type Offence } from './offences.ts';

const CLIENTS = 6;
/** Per client. */
const IN_FLIGHT = 8;

const [endpoints, offence] = process.argv.slice(2) as [string, Offence];
const clients = Array.from({ length: CLIENTS }, () => clientOf(endpoints, OFFENDER));
// The first call logs in.
for (const client of clients)
  await client.call(KVService.methods.Range, { key: keysOf(OFFENDER).key }).catch(() => undefined);
console.log('ready');
await Promise.all(
  clients.flatMap((client) =>
    Array.from({ length: IN_FLIGHT }, async () => {
      for (;;) await OFFENCES[offence](client).catch(() => undefined);
    }),
  ),
);
