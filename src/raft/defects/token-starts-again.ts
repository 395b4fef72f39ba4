import type { Defect } from './defect.ts';

/** Fencing tokens restart at 1 after a lock is released. */
export const tokenStartsAgain: Defect = {
  name: 'token-starts-again',
  source: 'Chubby (Burrows 2006) §2.4',
  clientSees: 'a former lock holder is accepted as the current one',
  breaks: 'safety',
  sought: { workload: 'lock' },
  stateRules: { fencingToken: ({ before }) => (before ?? 0) + 1 },
  seenWith: '--nodes 3 --workload lock',
};
