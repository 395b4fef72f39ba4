import { expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import { defined } from '../assert.ts';
import type { Json, Operation } from '../history/history.ts';
import { sameJson } from '../history/json.ts';
import { MODELS } from '../models/index.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { simulateCorruptedHistory } from '../testing/simulate.ts';
import type { Counterexample } from '../verdict.ts';
import { formatTimestamp } from './phrases.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

interface ExplainedViolation {
  readonly explanation: string;
  readonly counterexample: Counterexample;
  readonly strong: readonly Operation[];
  /** The operation that the explanation is about. */
  readonly subject: Operation;
  readonly history: readonly Operation[];
  readonly model: Model;
}

function explainRandomHistory(model: string, seed: number): ExplainedViolation | undefined {
  const history = simulateCorruptedHistory({
    seed,
    model,
    // A counterexample that exceeds one screen omits some operations.
    operations: seed % 10 === 0 ? 30 : 8 + (seed % 12),
    processes: 2 + (seed % 3),
    changes: 1 + (seed % 2),
    crashRate: seed % 4 === 0 ? 0.1 : 0,
    ...(seed % 3 === 0 ? { values: 3 } : undefined),
  });
  const verdict = checkKey(history, defined(MODELS.get(model), 'a model'), UNLIMITED);
  if (verdict.valid !== false) return undefined;
  const { sentence: explanation, counterexample } = verdict;
  if (counterexample === undefined)
    throw new Error(`seed ${seed}: the verdict has no counterexample`);
  const strong = counterexample.operations
    .filter(({ isWeak, isOwn }) => !isWeak && !isOwn)
    .map(({ operation }) => operation);
  const subject = findSubject(explanation, strong);
  const parts = { explanation, counterexample, strong, history };
  return { ...parts, subject, model: defined(MODELS.get(model), 'a model') };
}

/** Returns the operation that the explanation starts with, or the last one if it lists them all. */
function findSubject(explanation: string, strong: readonly Operation[]): Operation {
  const found = /^(\S+) by process (\d+) at ([\d.]+ s)/.exec(explanation);
  const named = strong.find(
    (each) =>
      found !== null &&
      each.f === found[1] &&
      each.process === Number(found[2]) &&
      formatTimestamp(each.invokeTime) === found[3],
  );
  return defined(found === null ? strong.at(-1) : named, `the subject of: ${explanation}`);
}

/** Finds the operation of a process that completed at the given time. */
function findCompleted(strong: readonly Operation[], time: string, process: string): Operation {
  const found = strong.find(
    (each) => formatTimestamp(each.returnTime) === time && each.process === Number(process),
  );
  return defined(found, `an operation that completed at ${time}`);
}

function producedValue(operation: Operation, model: Model): Json | undefined {
  const effect = model.overwrite?.(operation);
  return effect === undefined ? operation.input : effect.produces;
}

function assertClaim(holds: boolean, explanation: string): void {
  if (!holds) throw new Error(`false explanation: ${explanation}`);
}

type ClauseVerifier = (explained: ExplainedViolation) => string | undefined;

/**
 * Verifies `but 5 had been acknowledged at …`: that was before the read, which returned another
 * value.
 */
const verifyOverwritten: ClauseVerifier = ({ explanation, strong, subject, model }) => {
  const found = /but (.+?) had been (acknowledged|read) at ([\d.]+ s) by process (\d+)/.exec(
    explanation,
  );
  if (found === null || model.overwrite === undefined) return undefined;
  const [, what = '', how, time = '', process = ''] = found;
  const witness = findCompleted(strong, time, process);
  const value = what === 'a deletion' ? null : (JSON.parse(what) as Json);
  const seen = how === 'read' ? model.overwrite(witness)?.requires : producedValue(witness, model);
  assertClaim(witness.return < subject.invoke, explanation);
  assertClaim(seen !== undefined && sameJson(seen, value), explanation);
  assertClaim(!sameJson(model.overwrite(subject)?.requires ?? null, value), explanation);
  return 'overwritten';
};

const verifyUnwritten: ClauseVerifier = ({
  explanation,
  subject,
  model,
  history,
  counterexample,
}) => {
  const found = /no (?:deletion|write of (.+?)) had been invoked (by then|since)$/.exec(
    explanation,
  );
  if (found === null) return undefined;
  const value = JSON.parse(found[1] ?? 'null') as Json;
  const all =
    found[2] === 'since' ? counterexample.operations.map((each) => each.operation) : history;
  const writers = all.filter(
    (each) =>
      each.invoke < subject.return &&
      each.id !== subject.id &&
      !model.isReadOnly(each) &&
      sameJson(producedValue(each, model) ?? null, value),
  );
  assertClaim(writers.length === 0, explanation);
  return `unwritten ${found[2]}`;
};

const verifyPhantomElement: ClauseVerifier = ({ explanation, subject, history }) => {
  const found = /but no (enqueue|push|add|append) of that value had been invoked by then$/.exec(
    explanation,
  );
  if (found === null) return undefined;
  const value = JSON.parse(/returned (?:element )?(.+?), but/.exec(explanation)?.[1] ?? '') as Json;
  const makers = history.filter(
    ({ f, input, invoke }) => f === found[1] && sameJson(input, value) && invoke < subject.return,
  );
  assertClaim(makers.length === 0, explanation);
  return 'phantom';
};

const verifyLostElement: ClauseVerifier = ({ explanation, strong, subject }) => {
  const found = /did not return element (.+?), but .*? at ([\d.]+ s) by process (\d+)/.exec(
    explanation,
  );
  if (found === null) return undefined;
  const witness = findCompleted(strong, found[2] ?? '', found[3] ?? '');
  const value = JSON.parse(found[1] ?? '') as Json;
  const holds = (elements: readonly Json[]): boolean =>
    elements.some((each) => sameJson(each, value));
  assertClaim(witness.return < subject.invoke, explanation);
  assertClaim(
    holds(witness.f === 'read' ? (witness.output as readonly Json[]) : [witness.input]),
    explanation,
  );
  assertClaim(!holds((subject.output ?? []) as readonly Json[]), explanation);
  return 'lost';
};

const verifyDuplicateTake: ClauseVerifier = ({ explanation, strong, history }) => {
  const found = /returned (.+?) at .* had been invoked only (once|\d+ times)$/.exec(explanation);
  if (found === null) return undefined;
  const value = JSON.parse(found[1] ?? '') as Json;
  const times = found[2] === 'once' ? 1 : Number.parseInt(found[2] ?? '', 10);
  const takes = strong.filter(
    ({ f, output }) => ['dequeue', 'pop'].includes(f) && sameJson(output, value),
  );
  const until = Math.max(...takes.map((each) => each.return));
  const puts = history.filter(
    ({ f, input, invoke }) =>
      ['enqueue', 'push'].includes(f) && sameJson(input, value) && invoke < until,
  );
  assertClaim(puts.length === times && takes.length > times, explanation);
  return 'twice';
};

const verifyGeneric: ClauseVerifier = ({ explanation, strong }) => {
  if (!/^(?:this operation|these \d+ operations) /.test(explanation)) return undefined;
  for (const { invokeTime, returnTime } of strong.slice(0, 6)) {
    assertClaim(
      explanation.includes(`${formatTimestamp(invokeTime)} to ${formatTimestamp(returnTime)}`),
      explanation,
    );
  }
  return 'general';
};

/** Verifies explanations of a counter sum that is too low, too high or returned twice. */
const verifyCounterSum: ClauseVerifier = ({ explanation, strong, subject, history }) => {
  const fewer = /additions? totalling (\d+) had been acknowledged/.exec(explanation);
  const more =
    /but (no addition|only \d+ additions? totalling (\d+)) had been invoked by then/.exec(
      explanation,
    );
  const adds = (each: readonly Operation[]): number =>
    each.reduce((sum, { f, input }) => sum + (f === 'read' ? 0 : Number(input)), 0);
  const own = subject.f === 'read' ? 0 : Number(subject.input);
  if (fewer !== null) {
    const before = history.filter((each) => each.return < subject.invoke);
    assertClaim(adds(before) === Number(fewer[1]), explanation);
    assertClaim(Number(subject.output) < adds(before) + own, explanation);
    return 'fewer';
  }
  if (more !== null) {
    const invokedSum = adds(history.filter((each) => each.invoke < subject.return));
    assertClaim(
      invokedSum === Number(more[2] ?? 0) && Number(subject.output) > invokedSum,
      explanation,
    );
    return 'more';
  }
  if (!explanation.endsWith('was lost')) return undefined;
  assertClaim(strong.filter(({ output }) => output === subject.output).length > 1, explanation);
  return 'duplicate sum';
};

/** Verifies explanations of a fencing token that was granted twice or is invalid. */
const verifyFencingToken: ClauseVerifier = ({
  explanation,
  strong,
  subject,
  counterexample,
  model,
}) => {
  if (model.name !== 'lease-lock') return undefined;
  const { before } = counterexample;
  if (/and so did acquire/.test(explanation)) {
    const same = strong.filter(({ f, output }) => f === 'acquire' && output === subject.output);
    assertClaim(same.length > 1, explanation);
    return 'duplicate token';
  }
  if (before === undefined || /^(this operation|these \d+)/.test(explanation)) return undefined;
  assertClaim(model.step(before.state, subject) === REJECTED, explanation);
  return 'invalid token';
};

const CLAUSE_VERIFIERS: readonly ClauseVerifier[] = [
  verifyOverwritten,
  verifyUnwritten,
  verifyPhantomElement,
  verifyLostElement,
  verifyDuplicateTake,
  verifyCounterSum,
  verifyFencingToken,
  verifyGeneric,
];

test('every clause of an explanation is true of its counterexample, and universal claims are true of the whole history', () => {
  const kinds = new Map<string, number>();
  let explained = 0;
  for (const model of MODELS.keys()) {
    for (let seed = 1; seed <= 60; seed++) {
      const one = explainRandomHistory(model, seed);
      if (one === undefined) continue;
      explained++;
      expect(one.explanation).not.toMatch(/likely|probably|undefined|NaN/);
      const processes = [...one.explanation.matchAll(/process (\d+)/g)].map((match) =>
        Number(match[1]),
      );
      for (const process of processes) {
        expect(
          one.history.some((each) => each.process === process),
          one.explanation,
        ).toBe(true);
      }
      const kind =
        CLAUSE_VERIFIERS.map((clause) => clause(one)).find((found) => found !== undefined) ??
        'other';
      kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
    }
  }
  expect(explained).toBeGreaterThan(300);
  const met = [...kinds.keys()];
  expect(met).toEqual(
    expect.arrayContaining([
      'overwritten',
      'unwritten by then',
      'phantom',
      'lost',
      'twice',
      'fewer',
      'more',
      'invalid token',
      'general',
    ]),
  );
});
