import type { PlannedFault } from '../../contracts/nemesis.ts';
import { formatDuration, formatInstant } from '../../lib/duration.ts';
import { onVictims } from '../../report/index.ts';
import { formatTable } from '../../report/text/table.ts';

/** A longer fault list is summarized, so that the plan fits on one screen. */
const LISTED_MAX = 20;

/** Lists the planned faults, or summarizes them by kind if there are many. */
export function describeFaults(plan: readonly PlannedFault[]): readonly string[] {
  if (plan.length === 0) return ['  faults    none'];
  if (plan.length > LISTED_MAX) return summed(plan);
  return [
    '  faults    times are relative to the start of the workload',
    ...plan.map(describePlanned),
  ];
}

function describePlanned(fault: PlannedFault, position: number): string {
  const at = formatInstant(fault.atNs);
  const on = onVictims(fault.resolved?.victims ?? fault.assigned ?? []);
  const name = `${fault.kind}:${fault.shape}${on}`;
  return `    ${position + 1}. ${name} at ${at} for ${formatDuration(fault.durationNs)}`;
}

function summed(plan: readonly PlannedFault[]): readonly string[] {
  const times = plan.map(({ atNs }) => atNs);
  const first = times.reduce((a, b) => Math.min(a, b));
  const last = times.reduce((a, b) => Math.max(a, b));
  const apart = formatDuration((last - first) / (plan.length - 1));
  const kinds = Map.groupBy(plan, ({ kind }) => kind);
  const rows = [...kinds].map(([kind, { length }]) => [String(length), kind]);
  return [
    `  faults    ${plan.length}, about every ${apart} from ${formatInstant(first)} to ${formatInstant(last)}`,
    ...formatTable(rows).map((row) => `    ${row}`),
    '    (--dry-run --json lists them all)',
  ];
}
