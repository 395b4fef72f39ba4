import type { Defect } from './defect.ts';

/**
 * A follower truncates its log after `prev` even without a conflict, so a delayed AppendEntries
 * removes acknowledged entries.
 */
export const truncateOnOldAppend: Defect = {
  name: 'truncate-on-old-append',
  source: 'Raft §5.3, Figure 2 (AppendEntries, step 3)',
  clientSees: 'an acknowledged write is lost after the next election',
  breaks: 'safety',
  rules: { mustTruncate: () => true },
};
