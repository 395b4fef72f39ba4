import type { Charts } from './data.ts';
import { h, section } from './dom.ts';
import { TimeAxis } from './time-axis.ts';

/** Renders the charts of latency, throughput and node roles, and the list of faults. */
export function timeCharts(charts: Charts | null): readonly HTMLElement[] {
  if (charts === null) return [];
  const time = new TimeAxis([{ charts }]);
  const missing = charts.unavailable.map(({ sentence }) => h('li', {}, sentence));
  const parts = [
    section(
      'time',
      'Over time',
      time.element,
      missing.length === 0 ? undefined : h('ul', { class: 'unavailable' }, ...missing.slice(0, 12)),
    ),
  ];
  if (charts.faults.length > 0) {
    const list = charts.faults.map(({ number, evidence }) =>
      h('li', { id: `fault-${number}`, tabindex: -1 }, evidence),
    );
    parts.push(section('faults', 'Faults and their observed effects', h('ul', {}, ...list)));
  }
  return parts;
}
