import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { HistoryEvent } from '../../../../checker/index.ts';
import type { Weakness } from '../../../contracts/anomaly.ts';
import { assert, defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { isModulePath } from '../../../lib/module-path.ts';
import { FINAL_READS_EVENT_NAME } from '../../../results/eventual.ts';
import type { KnownViolationEntry } from '../../../results/expectations.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import { assessViolations, type ViolationAssessment } from '../../checks/diagnose.ts';
import { analyzeHistory } from '../../judge/analyze.ts';
import { chooseRunModelOrIsolation, type RunCheckSettings } from '../../judge/interpretation.ts';
import { makeIsolationTask } from '../../judge/isolation/verdict.ts';
import { recheckTransactions } from '../recheck-transactions.ts';
import { readHistory } from '../../histories/read.ts';
import { AnalysisBudget } from '../../judge/analysis-budget.ts';

export function logFault(
  kind: 'kill' | 'partition',
  from: number,
  to: number,
  fault = 0,
): readonly object[] {
  const head = {
    fault,
    kind,
    shape: 'one',
    victims: ['n1'],
    effects: kind === 'kill' ? ['may-restart-node'] : [],
  };
  return [
    { ...head, type: 'inject', time: from * SECOND },
    { ...head, type: 'fault', time: to * SECOND, outcome: 'injected', healedNs: to * SECOND },
  ];
}

/** Parses the steps `SECOND F INPUT OUTPUT` of one process. The final reads at 41 s are repeated. */
export function parseHistory(text: string): HistoryEvent[] {
  return text
    .split('; ')
    .flatMap((step) => Array<string>(step.startsWith('41') ? 5 : 1).fill(step))
    .flatMap((step) => {
      const [second, f = '', input = 'null', output = input] = step.split(' ');
      const head = {
        process: 0,
        node: 'n1',
        key: 'k',
        f,
        time: Math.round(Number(second) * SECOND),
      };
      return [
        { ...head, type: 'invoke' as const, value: JSON.parse(input) },
        { ...head, type: 'ok' as const, value: JSON.parse(output) },
      ];
    })
    .map((event, index) => ({ ...event, index, time: event.time + index }));
}

/** Like `parseHistory`, for transactions of one step. `F` is the type of the step and its key: `w:x`. */
export function parseTransactions(text: string): HistoryEvent[] {
  return parseHistory(text).map(({ index, time, process, type, f, value }) => {
    return { index, time, process, type, f: 'txn', value: [[...f.split(':'), value]] };
  });
}

export interface AssessOptions {
  readonly weaknesses?: readonly Omit<Weakness, 'note'>[];
  readonly entries?: readonly Partial<KnownViolationEntry>[];
  readonly hasWeakReads?: boolean;
  /** By default, the only fault is a kill from 12 s to 14 s. */
  readonly log?: readonly object[];
  /** By default, 40 s. */
  readonly finalReadsNs?: number;
  readonly budgetNs?: number;
}

export interface AssessedHistory extends ViolationAssessment {
  readonly verdict: JudgeVerdict;
  readonly result: 'valid' | 'excused' | 'undecided' | 'rejected';
}

/** Checks the history of a run, and applies the excuses. */
export async function assessHistory(
  run: RunCheckSettings,
  events: readonly HistoryEvent[],
  {
    weaknesses = [],
    entries = [],
    hasWeakReads = false,
    log = logFault('kill', 12, 14),
    finalReadsNs = 40 * SECOND,
    budgetNs,
  }: AssessOptions,
): Promise<AssessedHistory> {
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-losses-'));
  const save = async (name: string, lines: readonly object[]): Promise<string> => {
    const file = path.join(directory.path, name);
    await writeFile(file, lines.map((one) => `${JSON.stringify(one)}\n`).join(''));
    return file;
  };
  const mark = {
    time: finalReadsNs,
    type: 'info',
    process: 'nemesis',
    f: FINAL_READS_EVENT_NAME,
    value: null,
  };
  const marked = [...events, mark].toSorted((a, b) => a.time - b.time);
  const history = await save(
    'history.jsonl',
    marked.map((one, index) => ({ ...one, index })),
  );
  const cluster = await save('cluster.jsonl', [
    ...log,
    { time: finalReadsNs, type: 'stage', stage: 'final-reads' },
  ]);
  const model = isModulePath(run.model) ? run.model : undefined;
  const required = {
    target: '',
    workload: '',
    check: 'linearizable',
    reason: 'known',
    expires: '',
  } as const;
  const known = entries.map((one) => ({
    expectation: { ...required, ...one },
    outcome: 'seen' as const,
    isExpired: false,
    keys: 0,
  }));
  const { verdict, assessment } = await assessViolations(
    { history, cluster },
    await judge(history, run, model),
    { hasWeakReads, weaknesses: weaknesses.map((one) => ({ ...one, note: 'documented' })) },
    () => ({ file: '', today: '', entries: known, others: 0, excuses: false }),
    { model, budgetNs, freeReadNs: 0 },
  );
  const isRejected = assessment.anomalies.some(({ excusedBy }) => excusedBy === null);
  const isOpen = assessment.losses?.undecided !== undefined || verdict.valid === 'unknown';
  const result = isRejected
    ? 'rejected'
    : isOpen
      ? 'undecided'
      : verdict.valid
        ? 'valid'
        : 'excused';
  return { ...assessment, verdict, result };
}

/** Transactions are checked in this thread, which saves a second for each history. */
async function judge(name: string, run: RunCheckSettings, model?: string): Promise<JudgeVerdict> {
  const mode = chooseRunModelOrIsolation(run);
  if (mode.type === 'isolation') {
    const task = makeIsolationTask(name, run.model, mode);
    const whole = { windows: [], cutNs: Infinity, lagEndNs: 0 };
    const { verdict } = await recheckTransactions(
      task,
      await readHistory(name),
      whole,
      new AnalysisBudget({ isMemoryShared: true }),
    );
    return defined(verdict, 'no transaction completed');
  }
  const analysis = await analyzeHistory({ name, paths: [name], run, model });
  assert(analysis.type === 'model', 'a run has no verdict');
  return analysis.verdict;
}
