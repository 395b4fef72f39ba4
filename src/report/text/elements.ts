import type {
  Latencies,
  QueueElements,
  SetElements,
  SomeElements,
} from '../../../checker/index.ts';
import { formatDuration } from '../../lib/duration.ts';

/** The maximum number of example elements per kind. */
const NAMED_MAX = 4;
const ELEMENT_MAX = 30;

/** Summarizes what happened to the elements of a queue or set. Empty kinds are omitted. */
export function explainElements(elements: QueueElements | SetElements): readonly string[] {
  const { attempted, acknowledged } = elements;
  const totals = `elements: ${attempted} attempted, ${acknowledged} acknowledged`;
  if (elements.type === 'queue') {
    const { lost, left, duplicated, recovered, unexpected } = elements;
    return [
      line([
        totals,
        formatKind('lost', lost),
        formatKind('duplicated', duplicated),
        formatKind('unexpected', unexpected),
        formatKind('recovered (enqueue outcome unknown)', recovered),
        formatKind('not dequeued', left),
      ]),
    ];
  }
  const { stable, stale, lost, neverRead, unexpected, stableLatency, lostLatency } = elements;
  const isLate = stableLatency !== null && stableLatency.maxNs > 0;
  return [
    line([
      totals,
      `${stable} stable`,
      formatKind('lost', lost),
      formatKind('unexpected', unexpected),
      formatKind('stale', stale),
      formatKind('never read', neverRead),
    ]),
    ...(isLate ? [`  time until stable in all reads: ${formatLatencies(stableLatency)}`] : []),
    ...(lostLatency === null ? [] : [`  time until lost: ${formatLatencies(lostLatency)}`]),
  ];
}

function line(parts: readonly string[]): string {
  return `  ${parts.filter((part) => part !== '').join(' · ')}`;
}

function formatKind(what: string, { count, first }: SomeElements): string {
  if (count === 0) return '';
  const texts = first.slice(0, NAMED_MAX).map(({ key, element }) => {
    const text = JSON.stringify(element);
    const short = text.length > ELEMENT_MAX ? `${text.slice(0, ELEMENT_MAX - 1)}…` : text;
    return key === null ? short : `${short} of ${key.slice(0, ELEMENT_MAX)}`;
  });
  return `${count} ${what}: ${texts.join(', ')}${count > texts.length ? ', …' : ''}`;
}

function formatLatencies({ medianNs, p99Ns, maxNs }: Latencies): string {
  const [median, most, all] = [medianNs, p99Ns, maxNs].map((ns) => formatDuration(ns));
  return `median ${median}, p99 ${most}, max ${all}`;
}
