import type { Defect } from './defect.ts';

/** The state machine accepts a write from an expired session as new. */
export const writeWithoutSession: Defect = {
  name: 'write-without-session',
  source: 'thesis §6.3; jetcd#1444',
  clientSees: 'a retried write takes effect twice',
  breaks: 'safety',
  sought: { workload: 'sessions' },
  stateRules: { refusesUnknownSession: () => false },
};
