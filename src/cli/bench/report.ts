import { explain, meaningOfExit } from '../../report/index.ts';
import { describeDoubts } from '../../report/text/result.ts';
import { describePlantedBug } from '../../rundir/planted-bug.ts';
import { formatProgram } from '../../rundir/program.ts';
import type { JudgeVerdict } from '../../rundir/verdict.ts';
import { coloured } from '../coloured.ts';
import { EXIT, type ExitCode, worstExit } from '../exit-codes.ts';
import { exitCodeOf } from '../failure-message.ts';
import { factsOf, saveReports } from '../run/results.ts';
import { exitOfRun, type Outcome, type Parts, sayErrors } from '../run/run.ts';
import { describePromise } from '../system.ts';
import type { BenchConfig, BenchFlags } from './config.ts';
import { benchJson, type Measured, saveBench } from './document.ts';
import { describeMeasured } from './text.ts';

export interface BenchEnd extends Parts {
  readonly flags: BenchFlags;
  readonly bench: BenchConfig;
  readonly outcome: Outcome;
  readonly measured: Measured;
}

/** Prints and saves what was measured, also when only a part of it was. */
export async function report(end: BenchEnd): Promise<ExitCode> {
  const { flags, bench, outcome, measured, paths, signals, clock } = end;
  const { result, verdict, program, exits, errors } = outcome;
  const isEmpty = measured.figures.every(({ perSecond }) => perSecond === 0);
  const known = worstExit([
    exitOfRun(outcome, { signals }),
    isEmpty ? EXIT.provedNothing : EXIT.pass,
  ]);
  const interrupted = signals.exit !== undefined;
  const facts = factsOf({
    exit: known,
    isInterrupted: interrupted,
    result,
    verdict,
    exits,
    errors,
    expectations: undefined,
  });
  const parts = { paths, flags: bench.runFlags };
  sayErrors(errors, parts);
  const isJson = flags.json === true;
  if (isJson) {
    process.stderr.write(coloured(describeDoubts(facts), process.stderr));
  } else {
    const { defect } = bench.run;
    const promise = describePromise(bench.run);
    const text = [
      defect === undefined ? '' : `${describePlantedBug(defect.name)}\n`,
      verdict?.valid === false ? WRONG_ANSWERS : '',
      describeMeasured(measured),
      `tested  ${formatProgram({ target: bench.run.target.name, program })}\n`,
      describeVerdict(verdict),
      promise === undefined ? '' : `  ${promise}\n`,
      describeDoubts(facts),
    ].join('');
    process.stdout.write(coloured(text, process.stdout));
  }
  const late = [
    ...(await saveReports({
      paths,
      facts,
      verdict,
      time: clock.now(),
      isJson,
      isDiskBounded: false,
      // Of the clients that were judged: worth its time where they saw something.
      html: verdict?.valid === false,
    })),
  ];
  const exit = worstExit([known, ...late.map(exitCodeOf)]);
  const ended = { exit, interrupted, directory: paths.root, verdict, program };
  const json = benchJson(bench, measured, ended);
  try {
    await saveBench(paths, json);
  } catch (error) {
    late.push(error);
  }
  sayErrors(late, parts);
  if (isJson) process.stdout.write(`${JSON.stringify(json)}\n`);
  const last = worstExit([exit, ...late.map(exitCodeOf)]);
  process.stderr.write(
    `\nexit ${last} (${meaningOfExit(last)})   seed ${bench.run.seed}   ${paths.root}\n`,
  );
  return last;
}

const WRONG_ANSWERS =
  'NO RESULT  the store gave wrong answers under this load: how fast they came says nothing\n';

/** A pass takes a line; everything else is explained. */
function describeVerdict(verdict: JudgeVerdict | undefined): string {
  if (verdict === undefined) return 'answers  not checked\n';
  if (verdict.valid !== true || verdict.completed === 0) return explain(verdict);
  const { completed, keys } = verdict;
  return `answers  linearizable: ${completed} operations on ${keys.total} keys of their own, done and checked beside the load\n`;
}
