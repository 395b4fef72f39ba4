import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { measure, median, type Run, writeHistory } from './measure.ts';
import type { Row } from './rows.ts';

/** What one row took: medians of several fresh processes. */
export interface Measured {
  readonly row: string;
  /** As `gong check --json` says it; `died` when there was no verdict. */
  readonly verdict: 'true' | 'false' | 'unknown' | 'died';
  /** Those that decided, by how many keys. */
  readonly engine: string;
  /** From start to end of the process, and how much of it is what. */
  readonly seconds: number;
  readonly startSeconds: number;
  readonly readSeconds: number;
  /** By the clock, in its own process: the search, and replaying witnesses. */
  readonly decideSeconds: number;
  /** Showing why a history is not linearizable, which nobody else does. */
  readonly evidenceSeconds: number;
  /** Of that: replaying witnesses, summed over threads. */
  readonly verifySeconds: number;
  readonly mebibytes: number;
  /**
   * How many times as long it took as the same history in Gong's own lines: the shortest run of each, as what
   * others do on the machine makes a run longer and never shorter.
   */
  readonly ratio?: number | undefined;
  /** Whole-process seconds of the other checker, and its exit code. */
  readonly other?: { readonly seconds: number; readonly code: number | null } | undefined;
}

export interface MeasureOptions {
  /** Of `gong`: the program and its first arguments. */
  readonly command: readonly [string, ...string[]];
  /** Where the history is written; it is removed again. */
  readonly directory: string;
  readonly rounds: number;
  /** For the verdict of one process. */
  readonly budget: string;
  /** Another checker: `{file}` stands for the history, and `{flags}` for the flags of `gong check`. */
  readonly against?: string | undefined;
  readonly env?: NodeJS.ProcessEnv;
}

const LIMIT_MS = 120_000;

/** Generates the row's history and has it checked by fresh processes. */
export async function measureRow(row: Row, options: MeasureOptions): Promise<Measured> {
  const file = path.join(options.directory, 'history');
  writeHistory(row.options, file);
  const { layout, ...own } = row.options;
  const ownFile = path.join(options.directory, 'own.jsonl');
  // One history in many layouts is written once in Gong's own.
  if (layout !== undefined && !existsSync(ownFile)) writeHistory(own, ownFile);
  try {
    const [command, ...first] = options.command;
    const model = MODEL_OF[row.options.object];
    const more = [
      '--json',
      '--budget',
      options.budget,
      ...(model === '' ? [] : ['--model', model]),
    ];
    const check = (path: string): Promise<Run> =>
      measure(command, [...first, 'check', path, ...more], LIMIT_MS, options.env);
    const runs: Run[] = [];
    const others: Run[] = [];
    const references: Run[] = [];
    for (let round = 0; round < options.rounds; round++) {
      // In turn, so that both meet the same machine.
      const reference = layout === undefined ? undefined : await check(ownFile);
      const run = await check(file);
      runs.push(run);
      if (reference !== undefined) references.push(reference);
      if (options.against !== undefined) {
        const text = options.against
          .replaceAll('{flags}', more.join(' '))
          .replaceAll('{file}', `'${file}'`);
        others.push(await measure('sh', ['-c', `exec ${text}`], LIMIT_MS, options.env));
      }
    }
    const measured = summarise(row, runs, others);
    return references.length === 0
      ? measured
      : { ...measured, ratio: shortest(runs) / shortest(references) };
  } finally {
    await rm(file, { force: true });
  }
}

const MODEL_OF = {
  register: 'cas-register',
  queue: 'queue',
  set: 'set',
  lock: 'mutex',
  // Isolation is judged without a model.
  transactions: '',
} as const satisfies Record<Row['options']['object'], string>;

interface CheckLine {
  readonly valid?: boolean | 'unknown' | null;
  readonly engines?: Readonly<Record<string, number>>;
  readonly readNs?: number;
  readonly elapsedNs?: number;
  readonly evidenceNs?: number;
  readonly verifyNs?: number;
}

function summarise(row: Row, runs: readonly Run[], others: readonly Run[]): Measured {
  const lines = runs.map(({ stdout }): CheckLine => (stdout === '' ? {} : JSON.parse(stdout)));
  const verdicts = new Set(lines.map(({ valid }) => String(valid ?? 'died')));
  const verdict = verdicts.size === 1 ? [...verdicts][0] : 'died';
  const secondsOf = (what: 'readNs' | 'elapsedNs' | 'evidenceNs' | 'verifyNs'): number =>
    median(lines.map((line) => (line[what] ?? (what === 'evidenceNs' ? 0 : NaN)) / 1e9));
  const seconds = median(runs.map((run) => run.seconds));
  const [readSeconds, evidenceSeconds, verifySeconds] = [
    secondsOf('readNs'),
    secondsOf('evidenceNs'),
    secondsOf('verifyNs'),
  ];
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
    verifySeconds,
    mebibytes: Math.max(...runs.map((run) => run.mebibytes)),
    other:
      others.length === 0
        ? undefined
        : { seconds: median(others.map((run) => run.seconds)), code: others[0]?.code ?? null },
  };
}

function shortest(runs: readonly Run[]): number {
  return Math.min(...runs.map(({ seconds }) => seconds));
}
