import type { Table } from '../history/table.ts';
import { NULL_VALUE_ID } from '../history/values.ts';
import type { Decision, Engine } from './decision.ts';
import { DenseIdMap } from './numbering.ts';
import { rowsCompletedBefore } from './wgl/problem.ts';
import { unknownDecision, fitsMemoryBudget } from './wgl/slots.ts';

/**
 * Decides unique-id generators in linear time. A history is linearizable iff no two completed
 * operations returned the same id. Their order is irrelevant, so each is linearized at its
 * invocation. Crashed operations are ignored.
 */
export const idsEngine: Engine = {
  name: 'ids',
  prepare(table, model) {
    if (model.structure !== 'ids') return undefined;
    // oxlint-disable-next-line require-yield -- even a million operations take only milliseconds
    return function* (budget): Generator<'running', Decision> {
      return fitsMemoryBudget(table, budget) ? decideUniqueIds(table) : unknownDecision('memory');
    };
  },
};

function decideUniqueIds(table: Table): Decision {
  const { events, completed } = table;
  const { output } = table.columns;
  const numbers = new DenseIdMap([output], NULL_VALUE_ID);
  const givenTo = new Int32Array(completed);
  // In completion order, the first duplicate id ends the shortest non-linearizable prefix.
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    if ((event & 1) === 0) continue;
    const row = event >>> 1;
    const count = numbers.size;
    const number = numbers.getOrAssignNumber(output[row] as number);
    if (number === count) {
      givenTo[number] = row;
      continue;
    }
    const conflict = [givenTo[number] as number, row];
    const orderBefore = (): Int32Array => rowsCompletedBefore(table, rank);
    return { type: 'not-linearizable', byRank: rank, conflict, orderBefore };
  }
  return { type: 'linearizable', order: rowsCompletedBefore(table, events.length) };
}
