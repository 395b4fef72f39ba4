/** States the load, the data set and the isolation level of compared runs. */
import { median } from '../../analysis/statistics/center.ts';
import { describeDrift } from '../../analysis/statistics/drift.ts';
import { formatDuration, parseDuration } from '../../lib/duration.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import type { Manifest } from '../../results/manifest.ts';
import { type DataSet, describeDataSet } from '../bench/data-set.ts';
import {
  findKneeLimitOfRuns,
  hasMetricValues,
  type MeasuredRun,
  type RunLoad,
  runsOfVariant,
} from './comparison-report.ts';
import { KNEE_LIMIT_TEXTS } from '../../report/bench.ts';
import { meanEmptyReadShare } from './correctness.ts';
import { describeRoundTrips } from '../../report/subject-facts.ts';

export type RecordedLoad = Pick<
  Manifest,
  'workload' | 'nodes' | 'config' | 'plan' | 'isolation' | 'clientIsolation' | 'rtt'
>;

export function describeRunLoad(run: RecordedLoad): RunLoad {
  const { config, nodes, plan } = run;
  const read = (name: string): string =>
    [config[name]]
      .flat()
      .filter((one) => typeof one === 'string' || typeof one === 'number')
      .join(', ');
  const isBench = read('operations') !== '';
  const hasDataSet = isBench && read('workloadFile') === '';
  const isOwn = read('ownLoad') !== '';
  const isolation = run.clientIsolation ?? run.isolation;
  const active: unknown = Reflect.get(Object(config['workload']), 'keys');
  const added =
    read('connectionsMax') === '' ? '' : ` (up to ${read('connectionsMax')} if they help)`;
  const parts = [
    isBench ? read('workloadFile') || read('entries') || read('operations') : run.workload,
    read('knee') === '' ? read('rate') || 'closed loop' : `highest rate with ${read('knee')}`,
    isBench
      ? `connections ${read('connections')}${added}`
      : plural(Number(read('concurrency')), 'client'),
    `${formatDuration(parseDuration(read('duration')) ?? 0)} each`,
    plan.length === 0
      ? 'no faults'
      : `faults ${[...new Set(plan.map(({ kind }) => kind))].toSorted().join(' and ')}`,
    plural(nodes, 'node'),
    ...(run.rtt === undefined ? [] : [describeRoundTrips(run.rtt)]),
  ];
  return {
    load: parts.join(', '),
    data: hasDataSet
      ? [
          isOwn ? 'Gong loads none' : [],
          config['usesData'] === false ? [] : describeDataSet(config as unknown as DataSet),
        ]
          .flat()
          .join('; ')
      : `no loaded data; ${typeof active === 'number' ? plural(active, 'active key') : 'a few active keys'}`,
    isolation: isOwn
      ? (isolation ?? "the store's default")
      : `${isolation ?? 'the target has no levels'}; read mode ${read('readMode')}`,
    hasDataSet,
  };
}

/** Returns a line for each aspect. If the variants differ in one, its lines name them. */
export function listLoadLines(
  names: readonly string[],
  runs: readonly Pick<MeasuredRun, 'variant' | 'setup'>[],
): readonly string[] {
  const stated = runs
    .filter(({ setup }) => setup !== undefined)
    .toSorted((a, b) => a.variant - b.variant);
  return (['load', 'data', 'isolation'] as const).flatMap((aspect) => {
    const groups = Map.groupBy(stated, ({ setup }) => setup?.[aspect]);
    return Array.from(groups, ([text, alike]) => {
      const owners = [...new Set(alike.map(({ variant }) => names[variant]))].join(', ');
      return `${aspect}${groups.size > 1 ? ` of ${owners}` : ''}: ${text}`;
    });
  });
}

/** Returns the limit of a result without a difference, unless the runs had a data set. */
export function describeSmallLoad(runs: readonly MeasuredRun[]): readonly string[] {
  if (runs.some(({ setup }) => setup?.hasDataSet === true)) return [];
  return [
    'The runs used only a few keys, so the result covers no setting that depends on the amount of data; without faults, --keys loads a data set.',
  ];
}

/** Returns a sentence for each variant whose knee Gong itself has limited. */
export function describeLowerBounds(
  names: readonly string[],
  runs: readonly MeasuredRun[],
): readonly string[] {
  return names.flatMap((name, variant) => {
    const limit = findKneeLimitOfRuns(runsOfVariant(runs, variant));
    return limit === undefined
      ? []
      : `The knee of ${name} is a lower bound, because ${KNEE_LIMIT_TEXTS[limit]}.`;
  });
}

/** A single run may drift with the machine, so that warning needs most runs of a variant. */
export function listLoadWarnings(
  names: readonly string[],
  all: readonly MeasuredRun[],
): readonly string[] {
  return names.flatMap((name, variant) => {
    const runs = runsOfVariant(all, variant).filter(hasMetricValues);
    const warn = ({ length }: readonly unknown[], text: string, share = 0.5): readonly string[] =>
      length > share * runs.length
        ? [`in ${length} of ${plural(runs.length, 'run')} of ${name}, ${text}`]
        : [];
    const drifts = Map.groupBy(
      runs.flatMap(({ drift }) => drift ?? []),
      ({ ratio }) => ratio > 1,
    );
    return [
      ...drifts.values().flatMap((alike) =>
        warn(
          alike,
          describeDrift({
            of: alike[0]?.of ?? 'throughput',
            ratio: median(alike.map(({ ratio }) => ratio)) ?? 1,
          }),
        ),
      ),
      ...Object.entries(KNEE_LIMIT_TEXTS).flatMap(([limit, why]) =>
        warn(
          runs.filter((run) => findKneeLimitOfRuns([run]) === limit),
          `the knee is a lower bound, because ${why}`,
          0,
        ),
      ),
      ...warn(
        runs.filter((run) => run.emptyReadShare !== undefined),
        `reads found no value (${formatPercent(meanEmptyReadShare(runs))} of all reads)`,
        0,
      ),
      ...warn(
        runs.filter((run) => run.hasUnfinishedFailover),
        'a failover did not finish during its fault, so the time without a leader is only a lower bound; use longer faults',
        0,
      ),
      ...warn(
        runs.filter(({ limit, kneeLimitedBy }) => limit === 'generator' && kneeLimitedBy !== limit),
        'the load generator was saturated, which can hide a difference; try more --workers',
      ),
      ...warn(
        runs.filter(({ values }) => values['knee'] === 0),
        'no rate met the limit of --knee',
      ),
    ];
  });
}
