import type { Defect } from './defect.ts';

/**
 * A membership change stays pending after a snapshot covers its entry, and the next change is
 * mistaken for it.
 */
export const changeConfirmedAfterSnapshot: Defect = {
  name: 'change-confirmed-after-snapshot',
  source: 'Raft §6, §7',
  clientSees: 'a membership change that never happened is reported as successful',
  breaks: 'safety',
  sought: { changesMembers: true, compactsOften: true },
  rules: { hidesOutcome: () => false },
};
