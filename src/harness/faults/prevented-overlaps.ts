import { getOrCreate } from '../../lib/get-or-create.ts';
import { plural } from '../../lib/text.ts';
import type { PlannedFaultWithNemesis } from './injection.ts';
import type { FaultConflict } from './overlap.ts';

const REASONS: Readonly<Record<FaultConflict, string>> = {
  'needs-health': 'wipe:one needs a healthy cluster, unlike wipe:during-faults',
  'erases-state': 'a wiped node must be restored before other state is put at risk',
  'same-control': 'two such faults never overlap',
  'stops-nodes': 'both stop or restart nodes',
  'ends-load': 'one of them lasts until the last update',
};

/** Collects the faults that were planned to overlap, but had to wait for each other. */
export class PreventedOverlaps {
  readonly #byConflict = new Map<FaultConflict, { first: string; faults: Set<number> }>();

  /** Ignores a wait that the plan itself asks for, or that only the delay of a fault has caused. */
  record(
    waiting: PlannedFaultWithNemesis,
    other: PlannedFaultWithNemesis,
    conflict: FaultConflict,
  ): void {
    const [a, b] = [waiting.planned, other.planned];
    const isPlanned = a.atNs < b.atNs + b.durationNs && b.atNs < a.atNs + a.durationNs;
    if (!isPlanned || a.lane === b.lane || (a.round ?? 0) !== (b.round ?? 0)) return;
    const first = `${nameOf(waiting)} waited for ${nameOf(other)} instead of overlapping it as planned`;
    const { faults } = getOrCreate(this.#byConflict, conflict, () => ({
      first,
      faults: new Set(),
    }));
    faults.add(waiting.fault);
  }

  /** Returns one sentence for each reason, since a dense schedule has many such faults. */
  describe(): readonly string[] {
    return Array.from(this.#byConflict, ([conflict, { first, faults }]) => {
      const more = faults.size > 1 ? `; ${plural(faults.size - 1, 'other fault')} waited too` : '';
      return `${first}, because ${REASONS[conflict]}${more}`;
    });
  }
}

function nameOf({ fault, planned }: PlannedFaultWithNemesis): string {
  return `fault ${fault + 1} (${planned.kind}:${planned.shape})`;
}
