import type { Defect } from './defect.ts';

/** A node adopts any term that it receives, however large. */
export const anyTerm: Defect = {
  name: 'any-term',
  source: 'Raft §5.1',
  clientSees: 'no leader can be elected after one message with a huge term',
  breaks: 'liveness',
  sought: { faults: ['absurd-term'] },
  rules: { furthestTerm: () => Infinity },
};
