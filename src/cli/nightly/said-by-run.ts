import type { Cell } from '../../nightly/cells.ts';
import { nameFinding } from '../../nightly/findings.ts';
import type { PastRun } from '../../nightly/night-log.ts';
import type { RunJson } from '../../report/json.ts';
import { culprits } from '../../rundir/verdict.ts';
import { EXIT } from '../exit-codes.ts';
import { type ChildRun, describeFirstError } from './child-run.ts';
import { worstAnomalySentence } from '../../rundir/run-isolation.ts';

/** What a run found, if it did. */
export function findingIn(
  { target }: Cell,
  { exit, result }: ChildRun,
): Pick<PastRun, 'finding' | 'sentence'> | undefined {
  const crash = result?.unexpectedExits.find(({ finding }) => finding !== undefined);
  const transactions = result?.verdict?.transactions;
  const anomaly = worstAnomalySentence(transactions);
  if (exit === EXIT.violation && anomaly !== undefined) {
    return { finding: `${target}: breaks ${transactions?.isolation}`, sentence: anomaly };
  }
  const finding = nameFinding(target, exit ?? -1, crash?.lastLines?.at(-1));
  if (finding === undefined) return undefined;
  const sentence = exit === EXIT.violation ? sentenceOf(result) : crash?.lastLines?.at(-1);
  return { finding, ...(sentence === undefined ? undefined : { sentence }) };
}

/** Why a run says nothing of the store, where it does not. */
export function whyNot(run: ChildRun): Pick<PastRun, 'sentence'> | undefined {
  const { exit, result } = run;
  if (exit === EXIT.pass) return undefined;
  const sentence =
    result?.gateFailures[0]?.sentence ??
    result?.thresholds.find(({ kept }) => !kept)?.text ??
    result?.errors[0]?.what ??
    describeFirstError(run);
  return sentence === undefined ? undefined : { sentence };
}

function sentenceOf(result: RunJson | undefined): string | undefined {
  return result?.verdict === null || result === undefined
    ? undefined
    : culprits(result.verdict)[0]?.sentence;
}
