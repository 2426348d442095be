/** The page of the clients. */
import { count } from '../numbers.ts';
import { some } from './plural.ts';

export const clients = {
  columns: {
    calls: 'Calls/s',
    errors: 'Errors/s',
    bytes: 'Bytes/s',
    watchers: 'Watchers',
    lag: 'Watch lag',
    leases: 'Leases',
    age: 'Age',
    connections: 'Connections',
    member: 'Member',
    address: 'Address',
    user: 'User',
    certificate: 'Certificate',
    agent: 'User agent',
    protocol: 'Protocol',
    method: 'Method',
  },
  groups: { '': 'Connection', user: 'User', host: 'Host' },
  sortBy: 'Sort by',
  groupBy: 'Group by',
  details: 'Watches and leases',
  sortAgain: 'Sort again',
  rows: (n: number) => `${some(n, 'row')}.`,
  atLeast: (n: number) => `At least ${some(n, 'row')}.`,
  period:
    'Rates and closed connections cover the last minute. Rows keep their place until you sort again.',
  showMore: (shown: number) => `Show more than ${count(shown)}`,
  gone: 'No longer listed',
  notOpen: 'This connection is no longer open.',
  lastRenewal: 'Last renewal',
  connections: (open: number, closed: number) =>
    [open > 0 && `${count(open)} open`, closed > 0 && `${count(closed)} closed`]
      .filter(Boolean)
      .join(', '),
  lag: (revisions: number) => `${count(revisions)} behind`,
  notAsked: (member: string) => `${member} was not asked:`,
  close: 'Close connection',
  closeTitle: (address: string) => `Close the connection from ${address}?`,
  closeMeans: (user: string, member: string) =>
    `The calls and watches of ${user} at ${member} fail. Most clients connect again at once.`,
  renewedBy: 'Renewed by',
  noRenewer: 'No client has renewed this lease since the members started.',
};
