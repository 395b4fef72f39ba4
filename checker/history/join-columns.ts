import { ANONYMOUS_PROCESS_NAME, processNameOf } from './process-names.ts';
import { NO_KEY_OR_NODE, allocateColumns, NameTable, NEVER } from './table.ts';
import type { Columns, SharedDictionaries } from './table.ts';
import { NULL_VALUE_ID, Values } from './values.ts';

/** One of several logs to merge into a history. */
export interface LogToJoin {
  readonly columns: Columns;
  /** The number of events in the log. */
  readonly events: number;
  /** The offset of this log's clock origin from that of the first log. */
  readonly offsetNs: number;
  /** Distinguishes this log's processes from those of other logs, e.g. `client-1.jsonl`. */
  readonly name: string;
}

/**
 * Concatenates several logs into one history. Processes of different logs stay distinct even if
 * their numbers are equal. Call `orderByTime` afterwards to interleave the events.
 */
export function joinColumns(logs: readonly LogToJoin[]): Columns {
  const isShared = !(logs[0]?.columns.invoke.buffer instanceof ArrayBuffer);
  const names = {
    values: new Values(isShared),
    functions: new NameTable(),
    keys: new NameTable(),
    nodes: new NameTable(),
    processes: new NameTable(),
    processNames: new Map<number, string>(),
    isShared,
  };
  // `SessionAssigner` must know that operations of one process may overlap, as they may in a table.
  const mayOverlap = logs.some(({ columns }) => columns.furtherProcesses !== undefined);
  const further = mayOverlap ? { furtherProcesses: { from: 0, of: new Float64Array(0) } } : {};
  const joined = { ...concatenateLogs(logs, names), ...further };
  const refused = logs.flatMap((log, i) => {
    const its = log.columns.refused;
    const from = logs.slice(0, i).reduce((sum, { events }) => sum + events, 0);
    return its === undefined ? [] : [{ ...log, columns: its, from }];
  });
  return refused.length === 0 ? joined : { ...joined, refused: concatenateLogs(refused, names) };
}

interface JoinedDictionaries extends SharedDictionaries {
  readonly functions: NameTable;
  readonly processes: NameTable;
  readonly processNames: Map<number, string>;
  readonly isShared: boolean;
}

/** Concatenates logs. `from` overrides the position of a log's first event. */
function concatenateLogs(
  logs: readonly (LogToJoin & { readonly from?: number })[],
  common: JoinedDictionaries,
): Columns {
  const size = logs.reduce((sum, { columns }) => sum + columns.size, 0);
  const joined: Columns = {
    ...allocateColumns(size, common.isShared),
    functions: common.functions.texts,
    keys: common.keys.texts,
    nodes: common.nodes.texts,
    values: common.values,
    processNames: common.processNames,
  };
  let row = 0;
  let before = 0;
  for (const { columns, events, offsetNs, name, from = before } of logs) {
    const idOf = createIdTranslator(common.values, columns.values);
    const nameOf = (names: NameTable, texts: readonly string[], number: number): number =>
      number === NO_KEY_OR_NODE ? NO_KEY_OR_NODE : names.internName(texts[number] as string);
    const processOf = (process: number): number => {
      const client = processNameOf(columns, process) ?? `process ${process}`;
      const qualified = `${client} of ${name}`;
      const number = common.processes.internName(qualified);
      common.processNames.set(number, client === ANONYMOUS_PROCESS_NAME ? client : qualified);
      return number;
    };
    const returns = columns.return;
    for (let i = 0; i < columns.size; i++, row++) {
      joined.f[row] = nameOf(common.functions, columns.functions, columns.f[i] as number);
      joined.input[row] = idOf(columns.input[i] as number);
      joined.output[row] = idOf(columns.output[i] as number);
      joined.applied[row] = columns.applied[i] as number;
      joined.invoke[row] = from + (columns.invoke[i] as number);
      const end = returns[i] as number;
      joined.return[row] = end === NEVER ? NEVER : from + end;
      joined.process[row] = processOf(columns.process[i] as number);
      joined.invokeTime[row] = offsetNs + (columns.invokeTime[i] as number);
      joined.returnTime[row] = offsetNs + (columns.returnTime[i] as number);
      joined.key[row] = nameOf(common.keys, columns.keys, columns.key[i] as number);
      joined.node[row] = nameOf(common.nodes, columns.nodes, columns.node[i] as number);
      joined.servedBy[row] = nameOf(common.nodes, columns.nodes, columns.servedBy[i] as number);
      joined.isRedirected[row] = columns.isRedirected[i] as number;
    }
    before = from + events;
  }
  return joined;
}

/** Returns a function that translates value ids from one store to another. */
function createIdTranslator(values: Values, theirs: Values): (id: number) => number {
  const known = new Map<number, number>();
  return (id) => {
    // Small integers and null have the same id in every store.
    if (id >= NULL_VALUE_ID) return id;
    const its = known.get(id) ?? values.id(theirs.value(id));
    known.set(id, its);
    return its;
  };
}
