import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import {
  measureProcess,
  median,
  type ProcessOutputAndUsage,
  writeGeneratedHistory,
} from './measure.ts';
import type { CheckerBenchmarkCase } from './rows.ts';

/** The measurements of one benchmark row: medians over several fresh processes. */
export interface RowMeasurement {
  readonly row: string;
  /** The verdict of `gong check --json`, or `died` if there was none. */
  readonly verdict: 'true' | 'false' | 'unknown' | 'died';
  /** The engines that decided the keys. */
  readonly engine: string;
  /** The duration of the whole process. The next fields are its parts. */
  readonly seconds: number;
  readonly startSeconds: number;
  readonly readSeconds: number;
  /** The wall time of the search and of witness replay. */
  readonly decideSeconds: number;
  /** The time to build the counterexample, which other checkers do not produce. */
  readonly evidenceSeconds: number;
  /** The time of witness replay, summed over threads. */
  readonly verifySeconds: number;
  readonly mebibytes: number;
  /**
   * The duration relative to the same history in Gong's own format. It compares the shortest runs,
   * because noise only adds time.
   */
  readonly ratio?: number | undefined;
  /** The duration of the other checker's process, and its exit code. */
  readonly other?: { readonly seconds: number; readonly code: number | null } | undefined;
}

export interface MeasureOptions {
  /** The program and first arguments that start `gong`. */
  readonly command: readonly [string, ...string[]];
  /** The directory for the temporary history file. */
  readonly directory: string;
  readonly rounds: number;
  /** The value of `--budget` for each check. */
  readonly budget: string;
  /** Another checker: `{file}` stands for the history, and `{flags}` for the flags of `gong check`. */
  readonly against?: string | undefined;
  readonly env?: NodeJS.ProcessEnv;
}

const CHECK_TIMEOUT_MS = 120_000;

/** Generates the row's history, and checks it in fresh processes. */
export async function measureRow(
  row: CheckerBenchmarkCase,
  options: MeasureOptions,
): Promise<RowMeasurement> {
  const file = path.join(options.directory, 'history');
  writeGeneratedHistory(row.options, file);
  const { layout, ...own } = row.options;
  const ownFile = path.join(options.directory, 'own.jsonl');
  // All layout rows share one history, so the reference file is written once.
  if (layout !== undefined && !existsSync(ownFile)) writeGeneratedHistory(own, ownFile);
  try {
    const [command, ...first] = options.command;
    const more = listCheckFlags(row, options.budget);
    const check = (path: string): Promise<ProcessOutputAndUsage> =>
      measureProcess(command, [...first, 'check', path, ...more], CHECK_TIMEOUT_MS, options.env);
    const runs: ProcessOutputAndUsage[] = [];
    const others: ProcessOutputAndUsage[] = [];
    const references: ProcessOutputAndUsage[] = [];
    for (let round = 0; round < options.rounds; round++) {
      // The runs alternate, so that noise affects both alike.
      const reference = layout === undefined ? undefined : await check(ownFile);
      const run = await check(file);
      runs.push(run);
      if (reference !== undefined) references.push(reference);
      if (options.against !== undefined) {
        const text = options.against
          .replaceAll('{flags}', more.join(' '))
          .replaceAll('{file}', `'${file}'`);
        others.push(
          await measureProcess('sh', ['-c', `exec ${text}`], CHECK_TIMEOUT_MS, options.env),
        );
      }
    }
    const measured = summarizeRowRuns(row, runs, others);
    return references.length === 0
      ? measured
      : { ...measured, ratio: fastestRunSeconds(runs) / fastestRunSeconds(references) };
  } finally {
    await rm(file, { force: true });
  }
}

export function listCheckFlags(row: CheckerBenchmarkCase, budget: string): readonly string[] {
  const model = MODEL_BY_OBJECT_TYPE[row.options.object];
  return ['--json', '--budget', budget, ...(model === '' ? [] : ['--model', model])];
}

const MODEL_BY_OBJECT_TYPE = {
  register: 'cas-register',
  kv: 'kv',
  queue: 'queue',
  stack: 'stack',
  set: 'set',
  lock: 'mutex',
  // Isolation checks need no model.
  transactions: '',
} as const satisfies Record<CheckerBenchmarkCase['options']['object'], string>;

interface CheckJsonLine {
  readonly valid?: boolean | 'unknown' | null;
  readonly engines?: Readonly<Record<string, number>>;
  readonly readNs?: number;
  readonly elapsedNs?: number;
  readonly evidenceNs?: number;
  readonly verifyNs?: number;
}

function summarizeRowRuns(
  row: CheckerBenchmarkCase,
  runs: readonly ProcessOutputAndUsage[],
  others: readonly ProcessOutputAndUsage[],
): RowMeasurement {
  const lines = runs.map(({ stdout }): CheckJsonLine => (stdout === '' ? {} : JSON.parse(stdout)));
  const verdicts = new Set(lines.map(({ valid }) => String(valid ?? 'died')));
  const verdict = verdicts.size === 1 ? [...verdicts][0] : 'died';
  const secondsOf = (what: 'readNs' | 'elapsedNs' | 'evidenceNs' | 'verifyNs'): number =>
    median(lines.map((line) => (line[what] ?? (what === 'evidenceNs' ? 0 : NaN)) / 1e9));
  const seconds = median(runs.map((run) => run.seconds));
  const readSeconds = secondsOf('readNs');
  const evidenceSeconds = secondsOf('evidenceNs');
  const elapsedSeconds = secondsOf('elapsedNs');
  return {
    row: row.name,
    verdict: verdict === 'true' || verdict === 'false' || verdict === 'unknown' ? verdict : 'died',
    engine: Object.keys(lines[0]?.engines ?? {}).join(' '),
    seconds,
    startSeconds: seconds - readSeconds - elapsedSeconds,
    readSeconds,
    decideSeconds: elapsedSeconds - evidenceSeconds,
    evidenceSeconds,
    verifySeconds: secondsOf('verifyNs'),
    mebibytes: Math.max(...runs.map((run) => run.mebibytes)),
    other:
      others.length === 0
        ? undefined
        : { seconds: median(others.map((run) => run.seconds)), code: others[0]?.code ?? null },
  };
}

function fastestRunSeconds(runs: readonly ProcessOutputAndUsage[]): number {
  return Math.min(...runs.map(({ seconds }) => seconds));
}
