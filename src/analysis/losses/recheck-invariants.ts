import type { Invariant } from '../../contracts/custom-workload.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import type { HistoryFindings } from '../../results/eventual.ts';
import { type InvariantHooks, type InvariantRules, judgeInvariants } from '../invariants/judge.ts';
import type { KeyedHistory } from '../invariants/read.ts';
import { makeSingleKeyVerdict } from '../judge/single-key.ts';
import type { RecheckRequest, RecheckResult } from './recheck.ts';
import { weakenKeyedHistory } from './weakened-records.ts';
import type { AllowedFlaws } from './weakening.ts';

/** Evaluates only the invariants that the recorded history has broken, and only on their keys. */
export function recheckInvariants(
  rules: InvariantRules,
  history: KeyedHistory,
  request: RecheckRequest,
  hooks: InvariantHooks,
): RecheckResult {
  const { weakening, allowed, scopes } = request;
  const rounds = history.rounds.filter(({ startMs }) => startMs * MILLISECOND < weakening.cutNs);
  const lacksFinal =
    rules.finalRead !== undefined && rounds.length === 0 && weakening.cutNs < Infinity;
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
    const judge = (stale: AllowedFlaws['stale']): HistoryFindings => {
      const flaws = { ...allowed, stale };
      const byKey = weakenKeyedHistory(history, rules.finalRead, weakening, flaws);
      return judgeInvariants(own, { ...history, byKey, rounds }, hooks);
    };
    const fresh = judge([]);
    const mayLag = fresh.anomalies.length > 0 && allowed.stale.length > 0;
    const findings = mayLag ? judge(allowed.stale) : fresh;
    const needsLag = countViolations(findings) < countViolations(fresh);
    if (findings.anomalies.length === 0) return { needsLag };
    return {
      verdict: { ...makeSingleKeyVerdict({ valid: false, model: rules.file }, 'time'), findings },
      needsLag,
    };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { undecided: `${error.message}: ${error.why}` };
  }
}

function countViolations({ anomalies }: HistoryFindings): number {
  return anomalies.reduce((sum, { count }) => sum + count, 0);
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
