/** The page of the clients. */
import { count } from '../numbers.ts';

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
  none: 'No clients.',
  period:
    'Rates cover the last minute. Connections that have closed in that time are summed up for each client.',
  more: (shown: number) => `Only the first ${count(shown)} are shown.`,
  connections: (open: number, closed: number) => `${count(open)} open, ${count(closed)} closed`,
  lag: (revisions: number) => `revisions behind: ${count(revisions)}`,
  notAsked: (member: string) => `${member} was not asked:`,
  close: 'Close connection',
  closeTitle: (address: string) => `Close the connection from ${address}?`,
  closeMeans: (user: string, member: string) =>
    `The calls and watches of ${user} at ${member} fail. Most clients connect again at once.`,
  renewedBy: 'Renewed by',
  noRenewer: 'No client has renewed this lease since the members started.',
};
