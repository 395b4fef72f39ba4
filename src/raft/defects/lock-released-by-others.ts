import type { Defect } from './defect.ts';

/** Any client can release a lock, not only its holder. */
export const lockReleasedByOthers: Defect = {
  name: 'lock-released-by-others',
  source: 'Chubby (Burrows 2006) §2.4',
  clientSees: 'two clients hold the same lock at the same time',
  breaks: 'safety',
  sought: { workload: 'lock' },
  stateRules: { isHolder: ({ deadlineMs, nowMs }) => deadlineMs > nowMs },
  seenWith: '--nodes 3 --workload lock',
};
