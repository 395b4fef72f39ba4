// Most runs of this verb judge a small file: what they do not need is loaded when it is (modules by their
// own names, not rooms by their doors), since loading would take longer than judging.
import type { EngineName } from '../../../checker/index.ts';
import type { Judgement } from '../../judge/judge.ts';
import type { MergeOptions, Merging } from '../../judge/judge-merged.ts';
import type { Reading } from '../../histories/read.ts';
import { findHistory } from '../../histories/find-history.ts';
import { textAt } from '../../histories/source.ts';
import { holdsTransactions, PipeCopy } from '../../histories/transactions.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { CHECK_SCHEMA, type CheckJson } from '../../rundir/check-line.ts';
import type { AppliedExpectations } from '../../rundir/expectations.ts';
import type { Manifest } from '../../rundir/manifest.ts';
import { describePlantedBug } from '../../rundir/planted-bug.ts';
import { nothingToExpect, provedNothing, readInPart } from './notes.ts';
import type * as Explain from './explain.ts';
import type { CheckedTransactions } from './transactions.ts';
import { CheckProgress } from './progress.ts';
import { EXIT, type ExitCode, worstExit } from '../exit-codes.ts';
import type { ExpectationFile } from '../expectations.ts';
import { exitCodeOf, failureMessage, stackOf, usageError } from '../failure-message.ts';
import { type Budget, budgetFlag, durationFlag } from '../flag-values.ts';
import { type ReadFlags, readingOf } from './read-flags.ts';
import { onSignals } from '../signals.ts';
import type { JudgeVerdict } from '../../rundir/verdict.ts';

/** The options of `gong check` as the parser gives them. */
export interface CheckFlags extends ReadFlags {
  readonly model?: string;
  readonly expect?: string;
  readonly budget: string;
  readonly engine: string;
  readonly explainBudget: string;
  /** `--no-verify` sets it to false. */
  readonly verify: boolean;
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly explain?: boolean;
  /** Implies `explain`. */
  readonly explainDir?: string;
  /** All files are logs of one history. */
  readonly merge?: boolean;
  readonly clockError?: string;
  /** What transactions must keep. */
  readonly isolation?: string;
}

/**
 * The exit code that a verdict stands for; the only place that returns 1.
 *
 * @param expectations - of `--expect`: violations that are all known count no more than if they were
 *   not there, and what else the verdict says counts
 */
export function exitOfVerdict(
  verdict: Pick<JudgeVerdict, 'valid' | 'completed' | 'keys'>,
  expectations?: AppliedExpectations,
): ExitCode {
  if (verdict.valid === false) {
    if (expectations?.excuses !== true) return EXIT.violation;
    return verdict.keys.unknown > 0 ? EXIT.unknown : EXIT.pass;
  }
  if (verdict.valid === 'unknown') return EXIT.unknown;
  return verdict.completed === 0 ? EXIT.provedNothing : EXIT.pass;
}

/**
 * Judges files one after the other; a file that cannot be judged does not keep the others from it.
 *
 * @returns the worst exit code of all
 */
export async function checkVerb(files: readonly string[], flags: CheckFlags): Promise<ExitCode> {
  const budget = budgetFlag('--budget', flags.budget);
  const engine = await engineFlag(flags.engine);
  const reading = await readingOf(flags);
  const expected =
    flags.expect === undefined
      ? undefined
      : await (await import('../expectations.ts')).expectationsOf(flags);
  const clockErrorNs =
    flags.clockError === undefined ? undefined : durationFlag('--clock-error', flags.clockError);
  using signals = onSignals('the keys that are not decided yet become unknown');
  const codes: ExitCode[] = [];
  if (flags.merge === true) {
    const name = files.join(' + ');
    const { signal } = signals;
    const merging = { paths: files, clockErrorNs };
    const parts = { budget, engine, reading, expected, signal, stem: 'explain', merging };
    codes.push(await checkOne(name, flags, parts));
  }
  for (const [i, file] of flags.merge === true ? [] : files.entries()) {
    if (signals.exit !== undefined) break;
    const stem = files.length === 1 ? 'explain' : `explain-${i + 1}`;
    const { signal } = signals;
    const merging = clockErrorNs === undefined ? undefined : { paths: [file], clockErrorNs };
    const parts = { budget, engine, reading, expected, signal, stem, merging };
    codes.push(await checkOne(file, flags, parts));
  }
  if (signals.exit !== undefined) codes.push(signals.exit);
  return worstExit(codes);
}

interface CheckParts {
  readonly budget: Budget;
  readonly engine: EngineName | undefined;
  readonly reading: Reading;
  readonly expected: ExpectationFile | undefined;
  readonly signal: AbortSignal;
  /** What names of files with the explanation begin with. */
  readonly stem: string;
  /** Present: the histories in these files are one. */
  readonly merging: Merging | undefined;
}

async function checkOne(
  file: string,
  flags: CheckFlags,
  { budget, engine, reading, expected, signal, stem, merging }: CheckParts,
): Promise<ExitCode> {
  let code: ExitCode;
  try {
    const isOne = merging === undefined || merging.paths.length === 1;
    const { path, manifest } = isOne ? await locate(file) : { path: file, manifest: undefined };
    if (manifest?.plantedBug !== undefined) {
      process.stderr.write(`${file}: ${describePlantedBug(manifest.plantedBug)}\n`);
    }
    const model = flags.model ?? manifest?.model;
    const isUntold = isOne && model === undefined;
    const run = manifest && flags.model === undefined ? { file, path, manifest } : undefined;
    if (
      (flags.isolation !== undefined && run === undefined) ||
      (isUntold && (await holdsTransactions(path)))
    ) {
      const { checkTransactionFile } = await import('./transactions.ts');
      const parts = { path, model, reading, signal, budgetNs: budget.timeNs };
      return await toldTransactions(await checkTransactionFile(file, flags, parts), flags, stem);
    }
    if (expected !== undefined && manifest === undefined) throw nothingToExpect(file);
    const options = {
      reading,
      budgetNs: budget.timeNs,
      memoryBytesMax: budget.memoryBytes,
      engine,
      isVerified: flags.verify,
      explainNs: durationFlag('--explain-budget', flags.explainBudget),
      merging: isOne && merging !== undefined ? { ...merging, paths: [path] } : merging,
      // What a run recorded is known: its model, and that its objects were new.
      isHinting: manifest === undefined,
      signal,
    };
    const byLevel =
      run === undefined || (flags.isolation ?? run.manifest.isolation) === undefined
        ? undefined
        : await (await import('./transaction-run.ts')).judgeTransactionRun(run, flags, options);
    const judged = byLevel ?? (await judgeWatched(file, path, { ...options, model }, flags));
    if ('text' in judged) return await toldTransactions(judged, flags, stem);
    const { verdict, isWhole, remarks: ofReading, elements } = judged;
    // Whoever named a directory or an archive sees what was meant by it.
    const isFound = path !== file && manifest === undefined;
    const remarks = [...(isFound ? [`the history is ${path}`] : []), ...ofReading];
    const applied =
      expected === undefined || manifest === undefined
        ? undefined
        : await appliedTo(verdict, expected, manifest);
    code = exitOfVerdict(verdict, applied);
    if (!isWhole) process.stderr.write(readInPart(file, verdict));
    if (code === EXIT.provedNothing) process.stderr.write(provedNothing(file, verdict));
    process.stdout.write(
      flags.json === true
        ? `${JSON.stringify(checkJson(file, verdict, { remarks, elements, applied }))}\n`
        : await checkText(file, verdict, { remarks, elements, applied }),
    );
    if (verdict.valid !== false && !verdict.transactions?.anomalies.length) return code;
    const parts = { directory: flags.explainDir, history: path, stem, reading };
    return worstExit([
      code,
      await explained(flags, (its) => its.explainCheck(file, verdict, parts)),
    ]);
  } catch (error) {
    code = exitCodeOf(error);
    process.stderr.write(failureMessage(error));
    if (flags.verbose === true) process.stderr.write(stackOf(error));
    if (flags.json === true) {
      const message = error instanceof Error ? error.message : String(error);
      const failed: CheckJson = { schema: CHECK_SCHEMA, file, valid: null, error: message };
      process.stdout.write(`${JSON.stringify(failed)}\n`);
    }
  }
  return code;
}

async function toldTransactions(
  { verdict, isWhole, text, byModel }: CheckedTransactions,
  flags: CheckFlags,
  stem: string,
): Promise<ExitCode> {
  if (!isWhole) process.stderr.write(readInPart(verdict.file, verdict));
  if (verdict.completed === 0) process.stderr.write(provedNothing(verdict.file, verdict));
  process.stdout.write(text);
  const code = exitOfVerdict(verdict);
  if (verdict.anomalies.length === 0) return code;
  const parts = { directory: flags.explainDir, stem };
  const write = async (explain: typeof Explain): Promise<string> => {
    // The model leaves its minimal history and its timeline. The anomalies then replace its document.
    if (byModel !== undefined)
      await explain.explainCheck(verdict.file, byModel.verdict, { ...parts, ...byModel });
    return explain.explainIsolation(verdict, parts);
  };
  return worstExit([code, await explained(flags, write)]);
}

/** By a model of Gong or the user, or by isolation, with a word now and then where it takes long. */
async function judgeWatched(
  file: string,
  path: string,
  {
    model,
    ...options
  }: MergeOptions & { readonly model: string | undefined; readonly budgetNs: number },
  flags: CheckFlags,
): Promise<Omit<Judgement, 'witnesses'> | CheckedTransactions> {
  using progress = new CheckProgress(file, flags);
  const watched: Omit<MergeOptions, 'model'> = {
    ...options,
    onRead: (read) => progress.read(read),
    onProgress: (judged) => progress.decided(judged),
  };
  if (model === undefined && options.merging === undefined) {
    const { readHistory } = await import('../../histories/read.ts');
    const begin = performance.now();
    const copy = new PipeCopy(path);
    const history = await readHistory(path, { ...watched, onBytes: (piece) => copy.add(piece) });
    const readNs = (performance.now() - begin) * MILLISECOND;
    if (history.columns.functions.every((f) => f === 'txn')) {
      const { checkIfTransactions } = await import('./transactions.ts');
      const checked = await checkIfTransactions(file, flags, {
        ...watched,
        path,
        history,
        copy,
        readNs,
        budgetNs: options.budgetNs,
      });
      if (checked !== undefined) return checked;
    }
    const { judgeRead } = await import('../../judge/judge.ts');
    return await judgeRead(path, history, { ...watched, readNs });
  }
  const { isModelFile } = await import('../../judge/model-file.ts');
  if (model === undefined || !isModelFile(model)) {
    const { judgeLogs } = await import('../../judge/judge-merged.ts');
    return await judgeLogs(path, { ...watched, model });
  }
  const { judgeByOwnModel } = await import('../../judge/own-judge.ts');
  return await judgeByOwnModel(path, model, watched);
}

/** The verdict is told by now: that it cannot be explained takes nothing from it. */
async function explained(
  flags: CheckFlags,
  write: (explain: typeof Explain) => Promise<string>,
): Promise<ExitCode> {
  if (flags.explain !== true && flags.explainDir === undefined) return EXIT.pass;
  try {
    const written = await write(await import('./explain.ts'));
    process.stderr.write(`explained in ${written}\n`);
    return EXIT.pass;
  } catch (error) {
    process.stderr.write(failureMessage(error));
    if (flags.verbose === true) process.stderr.write(stackOf(error));
    return exitCodeOf(error);
  }
}

async function appliedTo(
  verdict: JudgeVerdict,
  expected: ExpectationFile,
  manifest: Manifest,
): Promise<AppliedExpectations> {
  const { applyExpectations, dayOf } = await import('../expectations.ts');
  return applyExpectations(expected, { ...manifest, today: dayOf(new Date()) }, verdict);
}

/** What stands beside a verdict. */
interface Beside {
  readonly remarks: readonly string[];
  readonly elements: Judgement['elements'] | undefined;
  readonly applied: AppliedExpectations | undefined;
}

async function checkText(
  file: string,
  verdict: JudgeVerdict,
  { remarks, elements, applied }: Beside,
): Promise<string> {
  const { explain } = await import('../../report/text/verdict.ts');
  const { coloured } = await import('../coloured.ts');
  const known =
    applied === undefined
      ? ''
      : (await import('../../report/text/result.ts')).describeKnown(applied);
  const { drawnFailure } = await import('../../report/text/timeline.ts');
  // What is not a terminal has lines of any length, but nobody reads long ones.
  const width = (process.stdout.isTTY ? process.stdout.columns : undefined) ?? 100;
  const text = explain(verdict, {
    draw: (failure) => drawnFailure(failure, width - 2),
    remarks,
    elements,
  });
  return coloured(`${file}\n${text}${known}`, process.stdout);
}

/** @returns undefined for `auto`. @throws UserError (`usage`) GONG-E116 naming the engines there are */
async function engineFlag(name: string): Promise<EngineName | undefined> {
  if (name === 'auto') return undefined;
  const { ENGINES } = await import('../../../checker/index.ts');
  for (const engine of ENGINES.keys()) if (engine === name) return engine;
  throw usageError({
    code: 'GONG-E116',
    what: `there is no engine "${name}"`,
    why: `known engines: ${['auto', ...ENGINES.keys()].join(', ')}`,
    fix: 'pass one of them with --engine, or leave it out: the best one is chosen',
  });
}

function checkJson(
  file: string,
  verdict: JudgeVerdict,
  { remarks, elements, applied }: Beside,
): CheckJson {
  const known = applied === undefined ? {} : { expectations: applied };
  const counted = elements === undefined ? {} : { elements };
  return { file, ...verdict, schema: CHECK_SCHEMA, remarks, ...counted, ...known };
}

/** A run directory names its model, target and workload, in an archive as well; a file does not. */
async function locate(
  file: string,
): Promise<{ readonly path: string; readonly manifest: Manifest | undefined }> {
  const { path, manifest } = await findHistory(file);
  if (manifest === undefined) return { path, manifest };
  const { parseManifest } = await import('../../rundir/manifest.ts');
  return { path, manifest: parseManifest(manifest, await textAt(manifest)) };
}
