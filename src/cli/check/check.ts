// Most checks read a small file, and loading modules can take longer than the check. This module
// therefore imports rarely needed code on demand.
import { errorMessage } from '../../lib/text.ts';
import type { EngineName } from '../../../checker/index.ts';
import { findHistory } from '../../analysis/histories/find-history.ts';
import type { AnalysisRequest } from '../../analysis/judge/analysis.ts';
import { analyzeHistory } from '../../analysis/judge/analyze.ts';
import { CHECK_SCHEMA_VERSION, type CheckCommandJsonLine } from '../../results/check-line.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { listWorkloadDirectories } from '../../results/workloads.ts';
import { type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import type { KnownViolationsFile } from '../../plan/expectations.ts';
import { exitCodeOf, usageError } from '../../lib/failure-message.ts';
import { parseBudgetFlag, parseDurationFlag } from '../../plan/flags/flag-values.ts';
import { installShutdownHandlers } from '../signals.ts';
import { locateHistory } from '../../experiments/history/locate.ts';
import { printAnalysis, type PrintFlags, wantsExplanation } from './print.ts';
import { CheckProgressReporter } from './progress.ts';
import { type HistoryReadFlags, parseReadFlags } from '../../experiments/history/read-flags.ts';
import { printJson, printError } from '../output.ts';

export interface CheckFlags extends HistoryReadFlags, PrintFlags {
  readonly model?: string;
  readonly expect?: string;
  readonly budget: string;
  readonly engine: string;
  readonly explainBudget: string;
  readonly verify: boolean;
  /** Treats all files as logs of one history. */
  readonly merge?: boolean;
  readonly clockError?: string;
  readonly convergenceWait?: string;
  readonly isolation?: string;
  readonly allow?: string;
}

/** Checks every file, even after an error, and returns the most severe exit code. */
export async function runCheckCommand(
  files: readonly string[],
  flags: CheckFlags,
): Promise<ExitCode> {
  const budget = parseBudgetFlag('--budget', flags.budget);
  const { model, isolation, clockError, convergenceWait: wait } = flags;
  if (isolation !== undefined && flags.total !== undefined) {
    throw usageError({
      code: 'GONG-E392',
      what: '--total does not apply to --isolation',
      why: 'the total is the initial state of the bank model, which is checked for linearizability',
      fix: 'omit --total',
    });
  }
  const options = {
    model,
    isolation,
    allow: flags.allow,
    budgetNs: budget.timeNs,
    memoryBytesMax: budget.memoryBytes,
    engine: await parseEngineFlag(flags.engine),
    reading: await parseReadFlags(flags),
    isMerged: flags.merge,
    isVerified: flags.verify,
    explainNs: parseDurationFlag('--explain-budget', flags.explainBudget),
    clockErrorNs:
      clockError === undefined ? undefined : parseDurationFlag('--clock-error', clockError),
    convergenceWaitNs:
      wait === undefined ? undefined : parseDurationFlag('--convergence-wait', wait),
    needsModelVerdict: flags.json === true || wantsExplanation(flags),
    needsOrders: wantsExplanation(flags),
  };
  const expected =
    flags.expect === undefined
      ? undefined
      : await (
          await import('../../plan/expectations.ts')
        ).loadExpectFlagFile(flags, (text) => process.stderr.write(text));
  using signals = installShutdownHandlers('undecided keys will be reported as unknown');
  const common = { ...options, signal: signals.signal };
  const expand = (file: string): readonly string[] =>
    listWorkloadDirectories(file)?.map(({ directory }) => directory) ?? [file];
  const histories = flags.merge === true ? [files] : files.flatMap(expand).map((file) => [file]);
  const codes: ExitCode[] = [];
  for (const [i, logs] of histories.entries()) {
    if (signals.exit !== undefined) break;
    const stem = histories.length === 1 ? 'explain' : `explain-${i + 1}`;
    codes.push(await checkOneHistory(logs, flags, { common, expected, stem }));
  }
  if (signals.exit !== undefined) codes.push(signals.exit);
  return worstExit(codes);
}

async function checkOneHistory(
  logs: readonly string[],
  flags: CheckFlags,
  context: {
    readonly common: Omit<AnalysisRequest, 'name' | 'paths'>;
    readonly expected: KnownViolationsFile | undefined;
    /** The file name prefix of the explanation. */
    readonly stem: string;
  },
): Promise<ExitCode> {
  const { common, expected, stem } = context;
  const file = logs.join(' + ');
  try {
    const { path, manifest, run } =
      logs.length === 1 ? await locateHistory(file, flags) : { path: file };
    if (manifest?.plantedBug !== undefined) {
      process.stderr.write(`${file}: ${describePlantedBug(manifest.plantedBug)}\n`);
    }
    if (expected !== undefined && manifest === undefined) {
      throw usageError({
        code: 'GONG-E184',
        what: `--expect cannot be used with ${file}`,
        why: 'known failures apply to a target and a workload, and only a run directory records those',
        fix: 'pass the run directory, or omit --expect',
      });
    }
    const found = logs.length === 1 ? [{ path }] : await Promise.all(logs.map(findHistory));
    using progress = new CheckProgressReporter(file, flags);
    const analysis = await analyzeHistory({
      ...common,
      name: path,
      paths: found.map((its) => its.path),
      run,
      onRead: ({ position, size }) => progress.reportBytesRead(position, size),
      onProgress: (decided) => progress.reportKeysDecided(decided),
    });
    progress[Symbol.dispose]();
    const subject = { file, path, manifest, expected, stem, limits: common };
    return await printAnalysis(analysis, flags, subject);
  } catch (error) {
    printError(error, flags.verbose === true);
    if (flags.json === true) {
      const message = errorMessage(error);
      const failed: CheckCommandJsonLine = {
        schema: CHECK_SCHEMA_VERSION,
        file,
        valid: null,
        error: message,
      };
      printJson(failed);
    }
    return exitCodeOf(error);
  }
}

/** Parses `--engine`; `auto` gives undefined. @throws UserError (`usage`, GONG-E116) */
async function parseEngineFlag(name: string): Promise<EngineName | undefined> {
  if (name === 'auto') return undefined;
  const { ENGINES } = await import('../../../checker/index.ts');
  for (const engine of ENGINES.keys()) if (engine === name) return engine;
  throw usageError({
    code: 'GONG-E116',
    what: `unknown engine "${name}"`,
    why: `known engines: ${['auto', ...ENGINES.keys()].join(', ')}`,
    fix: 'pass one of these engines with --engine, or omit the flag to choose automatically',
  });
}
