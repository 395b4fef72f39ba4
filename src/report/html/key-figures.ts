import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import type { KeyFigure } from '../browser/data.ts';
import { okLatencyP99Ns } from '../list.ts';
import type { RunResults } from '../record.ts';
import { truncateAndSanitize } from './texts.ts';

/** Returns the tiles of a run; none if it has no statistics. */
export function listKeyFigures({ statistics, faults }: RunResults): readonly KeyFigure[] {
  if (statistics === undefined) return [];
  const { operations, okPerSecond, unavailability } = statistics;
  const injected = faults.filter(({ outcome }) => outcome === 'injected');
  const kinds = [...new Set(injected.map(({ kind }) => kind))].join(', ');
  const p99Ns = okLatencyP99Ns(statistics);
  return [
    {
      label: 'operations of the load',
      value: `${operations.ok} ok`,
      note: `${operations.fail} failed, ${operations.info} with unknown outcome`,
    },
    { label: 'throughput', value: `${Math.round(okPerSecond)} ok/s` },
    { label: 'p99 latency', value: p99Ns === null ? '–' : formatDuration(p99Ns) },
    { label: 'faults', value: String(injected.length), note: truncateAndSanitize(kinds, 80) },
    {
      label: 'longest unavailability',
      value: formatDuration(unavailability.durationNs),
      note: `from ${formatTimeSinceStart(unavailability.startNs)}`,
    },
  ];
}
