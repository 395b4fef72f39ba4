import { SESSION_GUARANTEES, type Guarantee } from './guarantees.ts';
import type { StalenessReport } from './report.ts';

/** The strongest consistency model that a history does not refute. */
export type UnrefutedConsistency =
  /** The history is consistent with a single copy of the data. */
  | { readonly type: 'linearizable' }
  /** Reads may be stale, but the history does not refute these session guarantees. */
  | { readonly type: 'sessions'; readonly guarantees: readonly Guarantee[] }
  /** Reads returned values that never existed, or mutations contradict each other. */
  | { readonly type: 'nothing' };

export function findUnrefutedConsistency({
  delta,
  k,
  guarantees,
}: Pick<StalenessReport, 'delta' | 'k' | 'guarantees'>): UnrefutedConsistency {
  if (k.value === null) return { type: 'nothing' };
  if (delta?.value === 0 && delta.isExact) return { type: 'linearizable' };
  return {
    type: 'sessions',
    guarantees: SESSION_GUARANTEES.filter((each) => guarantees[each].broken === 0),
  };
}
