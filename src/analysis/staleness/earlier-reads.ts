import { pickColumns, Table } from '../../../checker/index.ts';
import { READ_KIND, type EncodedRegisterOperations } from './effects.ts';

/** Returns the timestamp of each event by rank; undefined if timestamps are absent or decrease. */
export function eventTimes({ events, columns }: Table): Float64Array | undefined {
  if (columns.linesForTimes !== undefined) return undefined;
  const times = new Float64Array(events.length);
  let last = -Infinity;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const column = (event & 1) === 0 ? columns.invokeTime : columns.returnTime;
    const time = column[event >>> 1] as number;
    if (time < last) return undefined;
    times[rank] = time;
    last = time;
  }
  return times;
}

/**
 * Per row: the rank of the first event that follows its invocation if that is moved `deltaNs`
 * earlier. The moved invocation precedes all events with the same time. Other events keep their
 * recorded order, also where their times are equal.
 *
 * @param times - from `eventTimes`
 * @param deltaNs - positive
 */
export function shiftInvocations(table: Table, times: Float64Array, deltaNs: number): Int32Array {
  const begins = new Int32Array(table.size);
  const { invokeTime } = table.columns;
  let rank = 0;
  for (let row = 0; row < table.size; row++) {
    while ((invokeTime[row] as number) - (times[rank] as number) > deltaNs) rank++;
    begins[row] = rank;
  }
  return begins;
}

/** Returns a register's history with each read invoked just before the event `readBegins[row]`. */
export function withEarlierReadInvocations(
  { table, kind }: EncodedRegisterOperations,
  readBegins: Int32Array,
): Table {
  const { events, columns, size } = table;
  const invoke = new Int32Array(size);
  const returns = columns.return.slice(0, size);
  const rows: number[] = [];
  let position = 0;
  let read = 0;
  const begin = (row: number): void => {
    invoke[row] = position++;
    rows.push(row);
  };
  for (const [rank, event] of events.entries()) {
    for (; read < size && (readBegins[read] as number) <= rank; read++) {
      if (kind[read] === READ_KIND) begin(read);
    }
    const row = event >>> 1;
    if ((event & 1) === 1) returns[row] = position++;
    else if (kind[row] !== READ_KIND) begin(row);
  }
  return new Table(pickColumns({ ...columns, invoke, return: returns }, rows));
}
