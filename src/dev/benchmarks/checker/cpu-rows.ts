// Rows that compare the CPU time of whole processes.
import { rmSync } from 'node:fs';
import path from 'node:path';
import { readChildCpuSeconds } from '../../../lib/processes/usage.ts';
import { GONG_PROGRAM } from '../../acceptance/gong.ts';
import { listCheckFlags } from './measure-row.ts';
import { measureProcess, median, writeChunks } from './measure.ts';
import { generateHistory } from './history.ts';
import { buildBenchmarkRows } from './rows.ts';

/** One `gong check` of a generated history. */
export interface Check {
  readonly generate: () => Iterable<string>;
  readonly extension?: string;
  readonly flags: readonly string[];
  /** The acceptable exit codes. By default, the history must be linearizable. */
  readonly exits?: readonly number[];
  /** Whether the reference release runs the check. */
  readonly isOfRelease?: boolean;
}

export interface Usage {
  /** The medians of the CPU time and of the elapsed time. */
  readonly seconds: number;
  readonly wallSeconds: number;
  readonly mebibytes: number;
  readonly isDecided: boolean;
}

export interface CpuRow {
  readonly name: string;
  /** They run in turns. */
  readonly checks: readonly Check[];
  /** `isMet` is absent if the row has no limit. */
  judge(...usages: Usage[]): { readonly text: string; readonly isMet?: boolean };
}

export interface CpuRowOptions {
  readonly directory: string;
  readonly rounds: number;
  /** Returns the entry point of the built reference release. */
  readonly provideRelease: () => Promise<string>;
}

export const UNKNOWN_EXIT = 2;
const CHECK_TIMEOUT_MS = 1_000_000;
const SLOWDOWN_MAX = 1.15;

export async function measureCpuRow(
  row: CpuRow,
  options: CpuRowOptions,
): Promise<ReturnType<CpuRow['judge']>> {
  const files = new Map<Check['generate'], string>();
  const runs = row.checks.map((): Usage[] => []);
  try {
    for (let round = 0; round < options.rounds; round++) {
      for (const [i, check] of row.checks.entries()) {
        const { generate, extension = 'jsonl', flags, exits = [0] } = check;
        const file = files.get(generate) ?? path.join(options.directory, `${i}.${extension}`);
        if (!files.has(generate)) writeChunks(generate(), file);
        files.set(generate, file);
        const program = check.isOfRelease === true ? await options.provideRelease() : GONG_PROGRAM;
        const env = { ...process.env, GONG_USE_DIST: '1' };
        const before = readChildCpuSeconds(process.pid);
        const run = await measureProcess(
          process.execPath,
          [program, 'check', file, ...flags],
          CHECK_TIMEOUT_MS,
          env,
        );
        const seconds = readChildCpuSeconds(process.pid) - before;
        if (run.code === null || !exits.includes(run.code))
          return {
            text: `${program} check ${flags.join(' ')} exited with ${run.code}`,
            isMet: false,
          };
        runs[i]?.push({
          seconds,
          wallSeconds: run.seconds,
          mebibytes: run.mebibytes,
          isDecided: run.code !== UNKNOWN_EXIT,
        });
      }
    }
  } finally {
    for (const file of files.values()) rmSync(file);
  }
  return row.judge(...runs.map(summarize));
}

function summarize(runs: readonly Usage[]): Usage {
  return {
    seconds: median(runs.map(({ seconds }) => seconds)),
    wallSeconds: median(runs.map(({ wallSeconds }) => wallSeconds)),
    mebibytes: Math.max(...runs.map(({ mebibytes }) => mebibytes)),
    isDecided: runs.every(({ isDecided }) => isDecided),
  };
}

export function formatUsage({ seconds, mebibytes, isDecided }: Usage): string {
  return `${seconds.toFixed(2)} s (${mebibytes.toFixed(0)} MiB${isDecided ? '' : ', undecided'})`;
}

/** A row whose check may take at most `ratioMax` times as long as the reference. */
export function limitRatio(
  name: string,
  check: Check,
  reference: Check,
  ratioMax?: number,
): CpuRow {
  return {
    name,
    checks: [check, reference],
    judge(own, other) {
      const ratio = own.seconds / other.seconds;
      const text = `${formatUsage(own)} against ${formatUsage(other)}: ${ratio.toFixed(2)} times as long`;
      return ratioMax === undefined
        ? { text }
        : { text: `${text}, at most ${ratioMax}`, isMet: ratio <= ratioMax };
    },
  };
}

/** A row whose check must not be noticeably slower than in the reference release. */
export function limitSlowdown(name: string, check: Check): CpuRow {
  return limitRatio(name, check, { ...check, isOfRelease: true }, SLOWDOWN_MAX);
}

/** Compares each row of the built-in models with the reference release. */
export function buildReleaseRows(seed: number, budget: string): readonly CpuRow[] {
  return buildBenchmarkRows(seed).map((row) =>
    limitSlowdown(`release: ${row.name}`, {
      generate: () => generateHistory(row.options),
      extension: typeof row.options.layout === 'string' ? 'csv' : 'jsonl',
      flags: listCheckFlags(row, budget),
      exits: [row.valid ? 0 : 1, ...(row.isOpen ? [UNKNOWN_EXIT] : [])],
    }),
  );
}
