import { formatUtcMinute } from '../../report/html/result-grid.ts';
import { renderTable } from '../../report/html/result-page.ts';
import { escapedHtml } from '../../report/html/html.ts';
import type { Block } from '../../report/result-page.ts';
import { plural } from '../../lib/text.ts';
import type { TrialCounts } from '../hunt/result.ts';
import { describeTrialCounts } from '../hunt/text.ts';
import { findTurnRecord } from './hunt-slices.ts';
import type { HuntSubjects, LoggedRun } from './log-line.ts';

const TOPICS = { scenarios: 'scenario', faults: 'fault', workloads: 'workload' } as const;

export interface SubjectCoverage {
  readonly kind: (typeof TOPICS)[keyof HuntSubjects];
  readonly name: string;
  /** The last turn, and the last one that tested the subject, in any nightly run; null if there was none. */
  readonly lastAt: string | null;
  readonly testedAt: string | null;
}

/** The hunts of one combination in a nightly run. */
export interface HuntCoverage {
  readonly cell: string;
  readonly seconds: number;
  readonly trials: TrialCounts;
  /** Every scenario, kind of fault and workload that the hunts may use. */
  readonly subjects: readonly SubjectCoverage[];
}

export function sumTrials(all: readonly TrialCounts[]): TrialCounts {
  const sum = (name: keyof TrialCounts): number =>
    all.reduce((total, one) => total + (one[name] ?? 0), 0);
  return { passed: sum('passed'), failed: sum('failed'), inconclusive: sum('inconclusive') };
}

/** @param past - the runs of the suite, including `runs` */
export function listHuntCoverage(
  runs: readonly LoggedRun[],
  past: readonly LoggedRun[],
): readonly HuntCoverage[] {
  const hunts = runs.filter(({ hunt }) => hunt !== undefined);
  return Array.from(
    Map.groupBy(hunts, ({ cell }) => cell),
    ([cell, own]) => {
      const record = findTurnRecord(past, cell);
      const subjects = (['faults', 'scenarios', 'workloads'] as const).flatMap((topic) => {
        const turns = new Map(Object.entries(record?.[topic] ?? {}));
        return (own.at(-1)?.hunt?.subjects[topic] ?? []).toSorted().map((name) => {
          const { lastAt = null, testedAt = null } = turns.get(name) ?? {};
          return { kind: TOPICS[topic], name, lastAt, testedAt };
        });
      });
      const seconds = Math.round(own.reduce((sum, run) => sum + run.seconds, 0));
      return {
        cell,
        seconds,
        trials: sumTrials(own.flatMap(({ hunt }) => hunt?.trials ?? [])),
        subjects,
      };
    },
  );
}

export function joinHuntCoverage(all: readonly HuntCoverage[]): readonly HuntCoverage[] {
  return Array.from(
    Map.groupBy(all, ({ cell }) => cell),
    ([cell, own]) => {
      const bySubject = Map.groupBy(
        own.flatMap(({ subjects }) => subjects),
        ({ kind, name }) => `${kind} ${name}`,
      );
      const subjects = [...bySubject.values()].flatMap((alike) => {
        const latest = (time: 'lastAt' | 'testedAt'): string | null =>
          alike
            .flatMap((one) => one[time] ?? [])
            .toSorted()
            .at(-1) ?? null;
        return alike
          .slice(0, 1)
          .map((one) => ({ ...one, lastAt: latest('lastAt'), testedAt: latest('testedAt') }));
      });
      const seconds = own.reduce((sum, one) => sum + one.seconds, 0);
      return { cell, seconds, trials: sumTrials(own.map(({ trials }) => trials)), subjects };
    },
  );
}

/** Names what no nightly run has tested. Only the page has the table of all subjects. */
export function buildHuntCoverage({
  cell,
  seconds,
  trials,
  subjects,
}: HuntCoverage): readonly Block[] {
  const never = Map.groupBy(
    subjects.filter(({ testedAt }) => testedAt === null),
    ({ kind }) => kind,
  );
  const missing = Array.from(
    never,
    ([kind, own]) => `${plural(own.length, kind)} (${own.map(({ name }) => name).join(', ')})`,
  );
  const table = renderTable({
    label: `Last tests of ${cell}`,
    columns: ['name', 'kind', 'last tested (UTC)'].map((title) => ({ title })),
    rows: subjects.map(({ name, kind, lastAt, testedAt }) => [
      name,
      kind,
      testedAt === null
        ? {
            content: lastAt === null ? 'never' : `never; last tried ${formatUtcMinute(lastAt)}`,
            tone: 'doubt',
            sortValue: 0,
          }
        : {
            content: escapedHtml`<span class="unbroken">${formatUtcMinute(testedAt)}</span>`,
            sortValue: Date.parse(testedAt),
          },
    ]),
    isSortable: true,
  });
  return [
    `${cell}: ${describeTrialCounts(trials)} in ${seconds} s. ` +
      (missing.length === 0
        ? 'Every fault, scenario and workload has been tested.'
        : `Never tested: ${missing.join('; ')}.`),
    table,
  ];
}
