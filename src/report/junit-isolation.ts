import { anomalySentence, type RunIsolation } from '../results/run-isolation.ts';
import { sentencesOf, summaryOf, transactionsOf } from './isolation/wording.ts';
import type { TestCase } from './junit-elements.ts';

/**
 * Returns one test case per anomaly, which fails if the isolation level forbids it, and one for the
 * level unless it is violated.
 *
 * @param isKnown - true if `--expect` excuses the violation
 */
export function isolationCases(result: RunIsolation, isKnown: boolean): readonly TestCase[] {
  const { isolation, anomalies, valid } = result;
  const found = anomalies.map((anomaly): TestCase => {
    const { name, isAllowed } = anomaly;
    const message = anomalySentence(anomaly);
    if (isAllowed)
      return { name: `${name}, which ${isolation} allows`, result: { type: 'passed' } };
    if (isKnown) return { name, result: { type: 'skipped', message: `known; ${message}` } };
    const details = [...sentencesOf(anomaly), ...transactionsOf(anomaly), ...summaryOf(result)];
    return { name, result: { type: 'failure', kind: 'isolation', message, details } };
  });
  return valid === false ? found : [{ name: isolation, result: levelResult(result) }, ...found];
}

function levelResult(result: RunIsolation): TestCase['result'] {
  if (result.valid === 'unknown') {
    return { type: 'error', kind: 'unknown', message: summaryOf(result).join('; ') };
  }
  if (result.completed > 0) return { type: 'passed' };
  return { type: 'error', kind: 'proved-nothing', message: 'no transaction committed' };
}
