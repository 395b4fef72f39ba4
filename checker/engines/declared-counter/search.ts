import type { Table } from '../../history/table.ts';
import type { DeclaredCounter, Model } from '../../models/model.ts';
import type { Budget, CounterUse } from '../../verdict.ts';
import type { Decision } from '../decision.ts';
import type { Slice } from '../run.ts';
import { SearchPortfolio } from '../wgl/portfolio.ts';
import { CounterAudit } from './audit.ts';
import { CounterRefuter } from './refuter.ts';

/** The plain search has this much work at an obstacle before the declaration is used. */
const STALL_WORK = 40_000;
/**
 * The plain search can usually try all orders of so few timeouts. The declaration is then used only
 * after this much work, or after half of the time.
 */
const FEW_TIMEOUTS = { countMax: 12, stallWork: 20_000_000 } as const;

/**
 * Decides a history of a model that declares a counter. Without it, a refutation must try every
 * subset of the timeouts, because any of them might lower the number.
 *
 * SAFETY: a declaration is a claim about all states, which no test can prove. It is therefore the
 * last resort. The plain search runs throughout, and its result always counts. Only while it is
 * stalled does it take turns with a `CounterRefuter`. Every step of both tests the declaration, and
 * one breach ends its use. The result says whether it relies on the declaration.
 */
export function* decideWithDeclaredCounter(
  table: Table,
  model: Model,
  counter: DeclaredCounter,
  { now, deadlineNs, memoryBytesMax }: Budget,
): Generator<Slice, Decision & { readonly counter?: CounterUse }> {
  const audit = new CounterAudit(model, counter);
  const budget = { now, deadlineNs, memoryBytesMax: memoryBytesMax / 2 };
  const plain = new SearchPortfolio(table, audit.model, budget);
  const searching = plain.decide();
  const halfTimeNs = (now() + deadlineNs) / 2;
  const manyTimeoutsRank = findOpenInvocation(table, FEW_TIMEOUTS.countMax);
  let stall = { rank: 0, since: 0 };
  let refuter: CounterRefuter | undefined;
  let refuting: ReturnType<CounterRefuter['refute']> | undefined;
  let result: Decision | undefined;
  for (; ; yield 'running') {
    if (plain.provenRank > stall.rank) {
      stall = { rank: plain.provenRank, since: plain.work };
      refuter = refuting = undefined;
    }
    const isPatient = stall.rank < manyTimeoutsRank && now() < halfTimeNs;
    const stallWork = isPatient ? FEW_TIMEOUTS.stallWork : STALL_WORK;
    // A search that ran out of memory leaves all remaining turns to the refuter.
    const allowance = result === undefined ? plain.work - stall.since - stallWork : Infinity;
    if (audit.problem !== undefined) {
      refuting = undefined;
    } else if (refuter === undefined && allowance >= 0 && stall.rank > 0) {
      refuter = new CounterRefuter(table, audit, budget);
      refuting = refuter.refute(stall.rank, { table, rows: plain.furthestOrder.rows() });
    }
    if (refuting !== undefined && (refuter?.work ?? 0) <= allowance && now() < deadlineNs) {
      const step = refuting.next();
      if (step.done !== true) continue;
      if (step.value !== undefined) return { ...step.value, counter: { type: 'relied-on' } };
      refuting = undefined;
    } else if (result === undefined) {
      const step = searching.next();
      if (step.done !== true) continue;
      result = step.value;
      if (result.type !== 'unknown' || result.reason !== 'memory') break;
    } else {
      break;
    }
  }
  const { problem } = audit;
  return problem === undefined ? result : { ...result, counter: { type: 'wrong', problem } };
}

/** Returns the rank from which more than `count` operations have no response. */
function findOpenInvocation(table: Table, count: number): number {
  for (let row = 0, seen = 0; row < table.size; row++)
    if (!table.isCompleted(row) && seen++ === count) return table.invoke[row] as number;
  return Infinity;
}
