import type { EvidenceRequirement, InjectedFault } from '../src/contracts/evidence.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { formatDuration } from '../src/lib/duration.ts';
import { lastObservation, INCREASE_LOAD_HINT, findMissingVictimEvidence } from './evidence.ts';
import { type FaultParameters, readInteger, requireVictims } from './fault-value.ts';
import { makeVictimSelectionShapes } from './node-shapes.ts';

const CPU_LIMIT_PERCENT_RANGE = { min: 2, max: 10 };

/** Evidence that the CPU limit throttled every victim's process. */
const cpuThrottled: EvidenceRequirement = {
  name: 'cpu-throttled',
  service: 'slow',
  describeMissing: (fault) =>
    findMissingVictimEvidence(fault, (node) =>
      measureThrottledNs(fault, node) > 0
        ? undefined
        : `expected ${node} to be throttled, but it stayed below its CPU limit; ${INCREASE_LOAD_HINT}`,
    ),
  describeObserved: (fault) =>
    fault.victims.flatMap((node) => {
      if (lastObservation(fault, 'shortage', node, 'in-force') === undefined) return [];
      const throttledNs = Math.max(0, measureThrottledNs(fault, node));
      return [`${node} was throttled for ${formatDuration(throttledNs)}`];
    }),
};

function measureThrottledNs(fault: InjectedFault, node: string): number {
  const beforeNs = lastObservation(fault, 'shortage', node, 'before')?.throttledNs ?? 0;
  return (lastObservation(fault, 'shortage', node, 'in-force')?.throttledNs ?? 0) - beforeNs;
}

/**
 * Limits the victims to a small share of one core. They run briefly and are then throttled, ten
 * times per second, so they are slow but never unreachable.
 */
export const cpu: Nemesis = {
  kind: 'cpu',
  requires: 'resources',
  effects: [],
  about: 'limits nodes to 2 to 10 % of one CPU core',
  band: { label: 'cpu', light: '#155e75', dark: '#67e8f9' },
  shapes: makeVictimSelectionShapes({
    evidence: [cpuThrottled],
    valueForVictims: (victims, _nodes, random) => ({
      nodes: victims,
      percent: random.integer(CPU_LIMIT_PERCENT_RANGE.min, CPU_LIMIT_PERCENT_RANGE.max),
    }),
  }),
  async inject(cluster, fault) {
    const resources = defined(cluster.resources, 'the cpu fault requires resource control');
    const victims = requireVictims(cluster, cpu.kind, fault);
    return resources.limitCpu(victims, readCpuLimitPercent(fault.value) / 100);
  },
  healAll: async (cluster) => cluster.resources?.healAll(),
  validateFault: ({ value }) => void readCpuLimitPercent(value),
};

function readCpuLimitPercent(value: FaultParameters): number {
  return readInteger(cpu.kind, value, { name: 'percent', min: 1, max: 100 });
}
