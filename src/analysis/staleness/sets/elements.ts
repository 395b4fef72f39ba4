// Numbers the elements of one set in the order in which the history confirms them.
import type { Json, Operation, Table } from '../../../../checker/index.ts';
import { asArrayOrEmpty, canonicalJson, lowerBound } from '../../../../checker/internal.ts';
import type { CorruptRead, MissingWrites } from '../measure.ts';

export interface SetElement {
  readonly value: Json;
  /** The first add. For an initial element, the first operation that shows the element or its set. */
  readonly add: Operation;
  /** The row of the add, if no other operation can have put the element into the set. */
  readonly onlyAddRow: number | undefined;
  /** The first acknowledgement of an add or completion of a read with the element, and that operation's id. */
  readonly confirmed: { readonly position: number; readonly time: number; readonly by: number };
}

export interface IndexedSet {
  readonly table: Table;
  /** The confirmed elements in that order, without those that were certainly lost. */
  readonly elements: readonly SetElement[];
  /** Per row: the indexes of the elements that a completed add or a measured read shows. */
  readonly shown: readonly (Int32Array | undefined)[];
  /** The measured reads. Each has the first `prefix` elements, and lacks the next one. */
  readonly reads: readonly {
    readonly row: number;
    readonly operation: Operation;
    readonly prefix: number;
  }[];
  readonly corrupt: readonly CorruptRead[];
  readonly missing: MissingWrites | undefined;
}

export interface FinalReads {
  /** Infinity if the history has no final reads. */
  readonly startNs: number;
  /** Whether the run repeated these reads often enough to rule out staleness. */
  readonly wereRepeated: (reads: readonly Operation[]) => boolean;
}

interface SetContext {
  /** Undefined if the initial elements are unknown. */
  readonly initial: Json | undefined;
  /** The failed operations of the set. */
  readonly failed: Table | undefined;
  readonly finalReads: FinalReads;
}

export function indexSet(table: Table, context: SetContext): IndexedSet {
  const { startNs, wereRepeated } = context.finalReads;
  const operations = table.operations();
  const { confirmed, names, corrupt } = confirmElements(table, operations, context);
  const measured = operations.flatMap((operation, row) =>
    operation.f === 'read' && names[row] !== undefined ? [{ row, operation }] : [],
  );
  const finalReads = measured.filter(({ operation }) => operation.invokeTime >= startNs);
  const kept = new Set(finalReads.flatMap(({ row }) => names[row] ?? []));
  const [first, last] = [finalReads[0]?.operation, finalReads.at(-1)?.operation];
  const gone = [...confirmed].filter(
    ([name, element]) => element.confirmed.position < (first?.invoke ?? -1) && !kept.has(name),
  );
  const missing =
    last === undefined || gone.length === 0
      ? undefined
      : {
          writes: gone.map(([, { add }]) => add),
          finalRead: last,
          isConclusive: wereRepeated(finalReads.map(({ operation }) => operation)),
          readRows: new Set<number>(),
        };
  // A read that lacks a lost element is not stale.
  if (missing?.isConclusive === true) for (const [name] of gone) confirmed.delete(name);
  const indexes = new Map(Array.from(confirmed.keys(), (name, i) => [name, i]));
  const shown = names.map(
    (its) => its && Int32Array.from(its.flatMap((name) => indexes.get(name) ?? [])).sort(),
  );
  const reads = measured.map((read) => {
    const own = shown[read.row] ?? new Int32Array();
    const gap = own.findIndex((index, i) => index !== i);
    return { ...read, prefix: gap < 0 ? own.length : gap };
  });
  return { table, elements: [...confirmed.values()], shown, reads, corrupt, missing };
}

/** Counts the elements that were confirmed before a read began, and that the read lacks. */
export function countMissingElements(
  { elements, shown }: IndexedSet,
  { row, operation }: IndexedSet['reads'][number],
): number {
  const due = lowerBound(elements, ({ confirmed }) => confirmed.position < operation.invoke);
  return due - lowerBound(shown[row] ?? [], (index) => index < due);
}

/** Goes through the completions in order. `names` has the distinct elements that each row shows. */
function confirmElements(
  table: Table,
  operations: readonly Operation[],
  { initial, failed }: SetContext,
) {
  const nameOf = createElementNamer();
  const addRows = Map.groupBy(
    operations.keys().filter((row) => operations[row]?.f === 'add'),
    (row) => nameOf(operations[row]?.input ?? null),
  );
  const failedNames = new Set(failed?.operations().map(({ input }) => nameOf(input)));
  const confirmed = new Map<string, SetElement>();
  const opening = operations[0] as Operation;
  for (const value of asArrayOrEmpty(initial ?? null)) {
    const when = { position: opening.invoke - 0.5, time: opening.invokeTime, by: opening.id };
    confirmed.set(nameOf(value), { value, add: opening, onlyAddRow: undefined, confirmed: when });
  }
  const names: (readonly string[] | undefined)[] = operations.map(() => undefined);
  const corrupt: CorruptRead[] = [];
  for (const event of table.events) {
    const operation = operations[event >>> 1] as Operation;
    if ((event & 1) === 0) continue;
    const values = operation.f === 'add' ? [operation.input] : asArrayOrEmpty(operation.output);
    const news = values.filter((value) => !confirmed.has(nameOf(value)));
    const findAdd = (value: Json): Operation | undefined => {
      const add = operations[addRows.get(nameOf(value))?.[0] ?? -1];
      return add !== undefined && add.invoke < operation.return ? add : undefined;
    };
    const invented = news.find((value) => initial !== undefined && findAdd(value) === undefined);
    if (invented !== undefined) {
      const name = nameOf(invented);
      const unadded = failedNames.has(name) ? 'write-failed' : 'never-written';
      const why = addRows.has(name) ? 'written-later' : unadded;
      corrupt.push({ read: { ...operation, output: invented }, why });
      continue;
    }
    const when = { position: operation.return, time: operation.returnTime, by: operation.id };
    for (const value of news) {
      const rows = addRows.get(nameOf(value));
      const onlyAddRow = initial !== undefined && rows?.length === 1 ? rows[0] : undefined;
      const add = findAdd(value) ?? operation;
      confirmed.set(nameOf(value), { value, add, onlyAddRow, confirmed: when });
    }
    names[event >>> 1] = [...new Set(values.map(nameOf))];
  }
  return { confirmed, names, corrupt };
}

/** Returns a function that names elements. The reads share one string for each element. */
function createElementNamer(): (value: Json) => string {
  const known = new Map<Json, string>();
  return (value) => {
    if (typeof value === 'object') return canonicalJson(value);
    const name = known.get(value) ?? canonicalJson(value);
    known.set(value, name);
    return name;
  };
}
