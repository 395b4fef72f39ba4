import type { Invariant } from '../../contracts/custom-workload.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { type InvariantHooks, type InvariantRules, judgeInvariants } from '../invariants/judge.ts';
import type { KeyedHistory, PlacedOperation } from '../invariants/read.ts';
import { makeSingleKeyVerdict } from '../judge/single-key.ts';
import type { RecheckRequest, RecheckResult } from './recheck.ts';
import { findWindow, type Weakening } from './weakening.ts';

/** Evaluates only the invariants that the recorded history has broken, and only on their keys. */
export function recheckInvariants(
  rules: InvariantRules,
  history: KeyedHistory,
  { weakening, scopes }: RecheckRequest,
  hooks: InvariantHooks,
): RecheckResult {
  const rounds = history.rounds.filter(({ startMs }) => startMs * MILLISECOND < weakening.cutNs);
  const lacksFinal =
    rules.finalRead !== undefined && rounds.length === 0 && weakening.cutNs < Infinity;
  const byKey = new Map(
    Array.from(history.byKey, ([key, all]) => [key, all.flatMap((one) => weaken(one, weakening))]),
  );
  const invariants = new Map(
    Array.from(rules.invariants, ([name, invariant]): [string, Invariant] => {
      const keys = new Set(
        scopes.flatMap((one) => (one.invariant === name ? (one.key ?? '') : [])),
      );
      const own = lacksFinal ? unlessFinalIsRead(invariant) : invariant;
      return [name, (context) => (keys.has(context.key) ? own(context) : undefined)];
    }),
  );
  try {
    const own = { ...rules, invariants, ...(lacksFinal && { finalRead: undefined }) };
    const findings = judgeInvariants(own, { ...history, byKey, rounds }, hooks);
    if (findings.anomalies.length === 0) return {};
    return {
      verdict: { ...makeSingleKeyVerdict({ valid: false, model: rules.file }, 'time'), findings },
    };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { undecided: `${error.message}: ${error.why}` };
  }
}

function weaken(placed: PlacedOperation, weakening: Weakening): readonly PlacedOperation[] {
  const { operation } = placed;
  const [invokeTime, returnTime] = [operation.start * MILLISECOND, operation.end * MILLISECOND];
  if (invokeTime >= weakening.cutNs) return [];
  const isKnown =
    returnTime < weakening.cutNs && !findWindow({ invokeTime, returnTime }, weakening);
  if (isKnown || operation.outcome !== 'ok') return [placed];
  return [
    { ...placed, operation: { ...operation, outcome: 'info', output: undefined, end: Infinity } },
  ];
}

/** The history before an event has no final read, so it cannot break an invariant that uses one. */
function unlessFinalIsRead(invariant: Invariant): Invariant {
  const skip = new Error('the history has no final read');
  return (context) => {
    try {
      return invariant({
        ...context,
        get final(): never {
          throw skip;
        },
      });
    } catch (error) {
      if (error === skip) return undefined;
      throw error;
    }
  };
}
