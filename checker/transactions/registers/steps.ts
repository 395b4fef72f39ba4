import { CheckerBug } from '../../assert.ts';
import type { Step } from '../anomaly.ts';
import { type Link, withSessionsJoined } from '../cycles.ts';
import { REAL_TIME, SESSION, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import { operationsIn, type TransactionHistory } from '../history.ts';
import { cyclesOf } from '../search/levels.ts';
import type { ClaimedLink, Cycle } from '../search/problem.ts';

/** Finds the operations behind an edge that holds in every order of writes. */
export function stepOf(history: TransactionHistory, { from, to, kind }: Link): Step {
  if (kind === SESSION) return { type: 'session', from, to };
  if (kind === REAL_TIME) return { type: 'real-time', from, to };
  const later = Map.groupBy(operationsIn(history, to), ({ key }) => key);
  for (const { isWrite, key, value } of operationsIn(history, from)) {
    const others = later.get(key) ?? [];
    const same = others.filter((its) => its.value === value);
    const isRead = same.length > 0 && same.every((its) => !its.isWrite);
    if (kind === WRITE_READ) {
      if (isWrite && isRead) return { type: 'write-read', from, to, key, before: value as number };
      continue;
    }
    const after = others.findLast((its) => its.isWrite)?.value;
    if (!isWrite && after !== undefined && (value === undefined || isRead)) {
      return { type: 'read-write', from, to, key, before: value, after };
    }
  }
  throw new CheckerBug(`no operations are behind an edge of kind ${kind}`);
}

/** Turns a proof of the search into steps that `verifyCycle` can replay. */
export function stepsOf(history: TransactionHistory, proof: Cycle): readonly Step[] {
  const steps = new Map([...cyclesOf(proof)].map((cycle) => [cycle, [] as Step[]]));
  const claimed = (link: ClaimedLink): Step => {
    const { from, to, kind, claim } = link;
    if (claim === undefined) return stepOf(history, link);
    const { first, second } = claim;
    const type = kind === WRITE_WRITE ? 'write-write' : 'read-write';
    const otherwise = claim.otherwise && steps.get(claim.otherwise);
    return { type, from, to, key: first.key, before: first.value, after: second.value, otherwise };
  };
  for (const [cycle, its] of steps)
    for (const link of withSessionsJoined(cycle)) its.push(claimed(link));
  return steps.get(proof) ?? [];
}
