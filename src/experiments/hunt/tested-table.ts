import { plural } from '../../lib/text.ts';
import type { Cell, TableBlock } from '../../report/result-page.ts';
import { classifyRunExit } from '../outcome/run-class.ts';
import { type HuntResult, type LoggedTrial, LONGER_SEARCH } from './result.ts';
import { explainMissedGoal, listGoalsByMode, listLoads } from './text.ts';

interface Subject {
  readonly name: string;
  /** What the passed trials have tested; undefined if they have not. */
  readonly passed: string | undefined;
  /** The failed trials that the subject took part in. */
  readonly failed: readonly LoggedTrial[];
  readonly whyUntested: string;
}

const hasFailed = ({ exit }: Pick<LoggedTrial, 'exit'>): boolean =>
  classifyRunExit(exit) === 'failed';

function toRow(topic: string, { name, passed, failed, whyUntested }: Subject): readonly Cell[] {
  const numbers = failed.map(({ number }) => number).join(', ');
  const inFailed = `in the failed ${failed.length === 1 ? 'trial' : 'trials'} ${numbers}`;
  const details = [
    ...(failed.length === 0 ? [] : [inFailed]),
    ...(passed === undefined ? [] : [passed]),
  ];
  const result: Cell =
    details.length === 0
      ? { content: 'not tested', tone: 'doubt' }
      : { content: 'tested', tone: failed.length === 0 ? 'good' : undefined };
  return [name, topic, result, details.join('; ') || whyUntested];
}

/** Lists every scenario, kind of fault and workload. One that took part in a finding counts as tested. */
export function buildTestedTable(result: HuntResult): TableBlock {
  const { trialLog, workloads, faults, untestedFaults = [], untestedWorkloads = [] } = result;
  const failed = trialLog.filter(hasFailed);
  const unreached =
    result.findings.length > 0 ? 'the hunt ended before a trial passed with it' : undefined;
  const explain = (why: string): string => (why.includes('--budget') ? (unreached ?? why) : why);
  const scenarios = (result.scenarios ?? []).map((one): Subject => {
    const modes = listGoalsByMode(one).map(({ mode, reached }) =>
      reached === 0 ? `not with ${mode} reads` : `${reached} with ${mode} reads`,
    );
    const total = `goal reached in ${plural(one.reached, 'passed trial')}`;
    return {
      name: one.name,
      passed:
        one.reached === 0 ? undefined : total + (modes.length > 0 ? `: ${modes.join(', ')}` : ''),
      failed: failed.filter(({ scenarios: own = [] }) => own.some(({ name }) => name === one.name)),
      whyUntested: explain(explainMissedGoal(one)),
    };
  });
  const kinds = new Set([
    ...Object.keys(faults),
    ...failed.flatMap((one) => Object.keys(one.faults)),
    ...untestedFaults.map(({ kind }) => kind),
  ]);
  const countIn = (counts: HuntResult['faults'], name: string): number =>
    Object.hasOwn(counts, name) ? (counts[name] ?? 0) : 0;
  const ofFaults = Array.from(kinds, (name): Subject => {
    const count = countIn(faults, name);
    return {
      name,
      passed: count === 0 ? undefined : `${plural(count, 'fault')} in passed trials`,
      failed: failed.filter((one) => countIn(one.faults, name) > 0),
      whyUntested: explain(untestedFaults.find(({ kind }) => kind === name)?.remedy ?? ''),
    };
  });
  const ofWorkloads = [...Object.keys(workloads), ...untestedWorkloads].map((name): Subject => {
    const count = countIn(workloads, name);
    return {
      name,
      passed: count === 0 ? undefined : plural(count, 'passed trial'),
      failed: failed.filter((one) =>
        listLoads(one).some((own) => hasFailed(own) && own.load.startsWith(`${name}/`)),
      ),
      whyUntested: unreached ?? LONGER_SEARCH,
    };
  });
  return {
    type: 'table',
    label: 'Scenarios, faults and workloads',
    columns: ['name', 'kind', 'result', 'details'].map((title) => ({ title })),
    rows: [
      ...ofWorkloads.map((one) => toRow('workload', one)),
      ...ofFaults.map((one) => toRow('fault', one)),
      ...scenarios.map((one) => toRow('scenario', one)),
    ],
    isSortable: true,
  };
}
