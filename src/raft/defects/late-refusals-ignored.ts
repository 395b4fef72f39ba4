import { needsSnapshot } from '../core/rules.ts';
import type { Defect } from './defect.ts';

/**
 * A leader ignores stale rejections when deciding to send a snapshot. With frequent compaction all
 * rejections are stale.
 */
export const lateRefusalsIgnored: Defect = {
  name: 'late-refusals-ignored',
  source: 'Raft §7',
  clientSees: 'a node that was offline for a while serves no reads until the write load drops',
  breaks: 'liveness',
  sought: { compactsOften: true, isFar: true },
  rules: { needsSnapshot: (state) => !state.isLate && needsSnapshot(state) },
};
