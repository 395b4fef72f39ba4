import type { Defect } from './defect.ts';

/** A session treats a sequence number whose response it has discarded as new. */
export const numberForgotten: Defect = {
  name: 'number-forgotten',
  source: 'thesis §6.3',
  clientSees: 'a retried write takes effect twice',
  breaks: 'safety',
  sought: { workload: 'sessions' },
  stateRules: { isPastNumber: () => false },
};
