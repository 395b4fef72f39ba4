import { expect, test } from 'vitest';
import { defined } from '../assert.ts';
import { checkKey } from '../check.ts';
import { verifyWitness } from '../evidence/verify-witness.ts';
import type { Operation } from '../history/history.ts';
import { asObjectOrEmpty } from '../history/json.ts';
import { kubernetes } from '../models/kubernetes/index.ts';
import { mulberry32 } from '../testing/generate.ts';
import { INJECTABLE_BUG_NAMES, namespaceSimulation } from '../testing/namespace.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { simulateCorruptedHistory } from '../testing/simulate.ts';
import { counterexampleHistory, weakenOperation } from '../testing/weaken.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
const OPTIONS = { model: 'kubernetes', processes: 3, crashRate: 0.1 };

function isLegalBySearch(operations: readonly Operation[]): boolean {
  return checkKey(operations, kubernetes, UNLIMITED, { engine: 'wgl' }).valid === true;
}

/** Removes the revisions that an API server does not report, and marks some lists as cached. */
function asFromApiServer(operation: Operation): Operation {
  const { f, id, outcome, applied, output } = operation;
  if (outcome !== 'ok') return operation;
  if (f === 'delete' || !applied) return { ...operation, output: null };
  const isCached = f === 'list' && id % 2 === 0;
  return isCached
    ? { ...operation, output: { ...asObjectOrEmpty(output), cached: true } }
    : operation;
}

test('histories of a correct Kubernetes store are accepted despite lost responses, and the witness replays', () => {
  for (let seed = 1; seed <= propertyTestRuns(1_200); seed++) {
    const random = mulberry32(seed);
    const values = seed % 3 === 0 ? { values: 2 } : {};
    const operations = simulateCorruptedHistory({
      ...OPTIONS,
      ...values,
      seed,
      operations: 50,
    })
      .map((one) => (seed % 5 < 2 ? asFromApiServer(one) : one))
      .flatMap((one) => (random() < (seed % 4) / 5 ? weakenOperation(one, kubernetes) : [one]));
    const verdict = checkKey(operations, kubernetes, UNLIMITED);
    const wrong =
      verdict.valid === true ? verifyWitness(operations, kubernetes, verdict.witness) : verdict;
    expect(wrong, `seed ${seed}`).toBeUndefined();
  }
});

test('on a buggy Kubernetes store, the revisions engine agrees with the general search and gives minimal counterexamples', () => {
  let refuted = 0;
  for (let seed = 1; seed <= propertyTestRuns(600); seed++) {
    const random = mulberry32(seed);
    const flaw = INJECTABLE_BUG_NAMES[seed % INJECTABLE_BUG_NAMES.length];
    const kind = namespaceSimulation((name) => name === flaw && random() < 0.5);
    const operations = simulateCorruptedHistory({ ...OPTIONS, seed, kind, operations: 10 }).map(
      (one) => (seed % 5 < 2 ? asFromApiServer(one) : one),
    );
    const verdict = checkKey(operations, kubernetes, UNLIMITED);
    expect(verdict.valid, `seed ${seed}`).toBe(isLegalBySearch(operations));
    if (verdict.valid !== false) continue;
    refuted++;
    const found = defined(verdict.counterexample, `a counterexample, seed ${seed}`);
    expect(isLegalBySearch(counterexampleHistory(found, kubernetes)), `seed ${seed}`).toBe(false);
    for (const { operation } of found.operations.filter(({ isWeak }) => !isWeak)) {
      expect(
        isLegalBySearch(counterexampleHistory(found, kubernetes, operation.id)),
        `seed ${seed}`,
      ).toBe(true);
    }
  }
  expect(refuted).toBeGreaterThan(propertyTestRuns(80));
});

test('the revisions engine returns unknown for a long history when the deadline has passed', () => {
  const operations = simulateCorruptedHistory({ ...OPTIONS, seed: 1, operations: 200 });
  const verdict = checkKey(operations, kubernetes, { ...UNLIMITED, deadlineNs: 0 });
  expect(verdict).toMatchObject({ valid: 'unknown', reason: 'time', engine: 'revisions' });
});
