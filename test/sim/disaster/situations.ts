const ACTS = [
  'restore a minority',
  'restore a majority',
  'restore all members',
  'restore while the others run',
  'restore while the others are stopped',
  'restore with the usual token',
  'restore with a new token',
  'restore from one snapshot',
  'restore from different snapshots',
  'start empty, with the cluster state new',
  'start empty, with the cluster state existing',
  'start with the volume from before a restore',
  'start with an older volume of this history',
  'start with an older volume of another history',
  'force with uncommitted entries',
  'force while the others run',
  'restart with --force-new-cluster left set',
  'start the members that were forced out',
  "interrupt a learner's catch-up",
  'leave a diverged member with the longest log',
  'write within the window',
  'write beyond the window',
  'move the leader',
  'restart members',
  'remedy: force a new cluster',
];
const OUTCOMES = ['converged', 'stopped by the check', 'reported', 'repaired', 'exited'];
export const DISASTER_SITUATIONS = [
  ...ACTS.map((act) => `act: ${act}`),
  ...OUTCOMES.map((outcome) => `outcome: ${outcome}`),
  'entries applied beyond the window',
  'catch-ups from the WAL',
  'quorums that accepted a write',
];

export const TIE_SITUATIONS = [
  'snapshots withheld',
  'act: remedy: remove a lost member',
  'act: remedy: remove a differing member',
  'act: remedy: empty a differing member',
  'act: remedy: restore a differing member',
];
