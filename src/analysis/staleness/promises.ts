import { GUARANTEES, type Guarantee } from './guarantees.ts';
import type { StalenessReport } from './report.ts';

/** What a store may still promise after a history: the strongest that the history does not refute. */
export type StillPossible =
  /** One copy, as far as this history shows. */
  | { readonly type: 'linearizable' }
  /** Reads may be old; these hold for each client, as far as anything could have shown the contrary. */
  | { readonly type: 'sessions'; readonly guarantees: readonly Guarantee[] }
  /** Reads returned what was never there, or mutations contradict one another. */
  | { readonly type: 'nothing' };

export function stillPossible({
  delta,
  k,
  guarantees,
}: Pick<StalenessReport, 'delta' | 'k' | 'guarantees'>): StillPossible {
  if (k.value === null) return { type: 'nothing' };
  if (delta?.value === 0 && delta.isExact) return { type: 'linearizable' };
  return {
    type: 'sessions',
    guarantees: GUARANTEES.filter((each) => guarantees[each].broken === 0),
  };
}
