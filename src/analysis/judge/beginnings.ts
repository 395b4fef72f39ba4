import {
  beginParts,
  operationsOf,
  type Beginning,
  type BegunPart,
  type GroupedColumns,
  type Model,
  type Operation,
} from '../../../checker/linearizability.ts';
import { defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import type { FirstState, FirstStates } from '../histories/read.ts';
import { MEMORY_BYTES_MAX } from './allowance.ts';
import { CellStates, listed, remarksOnUnusedKeys } from './cell-states.ts';
import { partsOf, tableOf, untouched, type Part } from './part.ts';
import { unproved, type Proved } from './prove.ts';

/** The size of one operation in columns. */
const ROW_BYTES = 56;

/**
 * A history with operations put before it that create the first states. When the first state of an
 * object is unknown, the object has several versions, one for each possible beginning.
 */
export interface BegunHistory {
  readonly grouped: GroupedColumns;
  readonly parts: readonly Part[];
  /** How many objects there are. `parts` has more entries when objects have several versions. */
  readonly objects: number;
  /** All versions of an object. Objects are numbered as in the grouped history. */
  versions(object: number): readonly Part[];
  readonly remarks: readonly string[];
  /**
   * Picks for each object the version whose verdict counts.
   *
   * @param proved - one result for each part
   */
  choose(proved: readonly Proved[]): readonly Chosen[];
}

export interface Chosen {
  readonly part: Part;
  readonly proved: Proved;
}

/**
 * Puts operations before the history of each object that lead a new object to its first state. When
 * the first state is unknown, the object gets one version for each beginning that could change the
 * verdict. It is linearizable when one version is.
 *
 * @param memoryBytesMax - half of it may hold additional versions
 * @throws UserError GONG-E276 when the model has no such first state
 */
export function beginHistory(
  grouped: GroupedColumns,
  model: Model,
  states: FirstStates = {},
  memoryBytesMax: number = MEMORY_BYTES_MAX,
): BegunHistory {
  const objects = partsOf(grouped);
  if (states.all === undefined && (states.byKey?.size ?? 0) === 0) {
    const choose = (proved: readonly Proved[]): readonly Chosen[] =>
      objects.map((part, i) => ({ part, proved: defined(proved[i], 'every key has a verdict') }));
    const versions = (object: number): readonly Part[] => objects.slice(object, object + 1);
    return { grouped, parts: objects, objects: objects.length, versions, remarks: [], choose };
  }
  const versions: BegunPart[] = [];
  /** Where the versions of each object end. */
  const ends: number[] = [];
  const tooMany = new Set<number>();
  const cells = new CellStates(states);
  let rowsLeft = memoryBytesMax / 2 / ROW_BYTES;
  for (const [part, { key, firstTime, operations: rows }] of objects.entries()) {
    const state = (key === undefined ? undefined : states.byKey?.get(key)) ?? states.all;
    const operations = (): readonly Operation[] => tableOf(grouped, part).operations();
    const ofCells = model.begins?.ofCells?.((cell) => {
      const its = cells.of(cell, state) ?? { type: 'known', state: null };
      return its.type === 'known' ? its.state : undefined;
    }, operations());
    const all = ofCells === undefined ? beginningsOf(model, state, operations) : [ofCells];
    const copiedRows = ((all?.length ?? 1) - 1) * rows;
    const beginnings = copiedRows <= rowsLeft ? all : undefined;
    if (beginnings !== undefined) rowsLeft -= copiedRows;
    if (beginnings === undefined) tooMany.add(part);
    for (const beginning of beginnings ?? [[]]) {
      versions.push({ part, first: operationsOf(beginning, { key, invokeTime: firstTime }) });
    }
    ends.push(versions.length);
  }
  const begun = beginParts(grouped, versions);
  const parts = partsOf(begun);
  return {
    grouped: begun,
    parts,
    objects: objects.length,
    versions: (object) => parts.slice(object === 0 ? 0 : ends[object - 1], ends[object]),
    remarks: [
      ...remarksOnUnusedKeys(states, new Set([...objects.map(({ key }) => key), ...cells.used])),
      ...remarksOnMany(objects, tooMany),
    ],
    choose: (proved) =>
      objects.map((_, object) => {
        const from = object === 0 ? 0 : (ends[object - 1] ?? 0);
        const all = parts.slice(from, ends[object]).map((part, i) => ({
          part,
          proved: defined(proved[from + i], 'every part has a verdict'),
        }));
        const best = all.reduce((one, other) => (saysMore(other, one) ? other : one));
        if (!tooMany.has(object) || best.proved.verdict.valid !== false) return best;
        return { part: best.part, proved: unproved(untouched(best.part, 'memory')) };
      }),
  };
}

/** Whether objects of this model can begin in these states. Guessing a model prefers one that can. */
export function canBegin(model: Model, { all, byKey }: FirstStates = {}): boolean {
  const states = [...(all === undefined ? [] : [all]), ...(byKey?.values() ?? [])];
  return states.every((state) => {
    // An unknown first value may be negative, and a counter that only grows has no such state.
    if (state.type === 'unknown') return model.name !== 'grow-counter';
    const beginning = model.begins?.at(state.state, () => []);
    return beginning !== undefined && typeof beginning !== 'string';
  });
}

/** @returns undefined when there are too many beginnings to try */
function beginningsOf(
  model: Model,
  state: FirstState | undefined,
  operations: () => readonly Operation[],
): readonly Beginning[] | undefined {
  if (state === undefined) return [[]];
  const { begins, name } = model;
  if (begins === undefined) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E276',
      what: `--initial does not go with the model ${name}`,
      why: 'its objects always begin the same',
      fix: 'leave --initial out, or choose another model with --model',
    });
  }
  if (state.type === 'unknown') return begins.any(operations());
  const beginning = begins.at(state.state, operations);
  if (typeof beginning !== 'string') return [beginning];
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E276',
    what: `--initial ${JSON.stringify(state.state)} is no state of the model ${name}`,
    why: beginning,
    fix: 'correct it, or choose another model with --model',
  });
}

/**
 * Whether the first version counts more than the second. A valid version makes the object valid;
 * otherwise an undecided one leaves it undecided. When all are invalid, the one that failed last is
 * reported.
 */
function saysMore({ proved: a }: Chosen, { proved: b }: Chosen): boolean {
  const rank = ({ verdict }: Proved): number =>
    verdict.valid === true ? 2 : verdict.valid === 'unknown' ? 1 : 0;
  if (rank(a) !== rank(b)) return rank(a) > rank(b);
  if (a.verdict.valid !== false || b.verdict.valid !== false) return false;
  return a.verdict.stuck.operation.return > b.verdict.stuck.operation.return;
}

function remarksOnMany(objects: readonly Part[], tooMany: ReadonlySet<number>): readonly string[] {
  if (tooMany.size === 0) return [];
  const keys = [...tooMany].map((object) => objects[object]?.key ?? '(no key)');
  return [
    `there are more beginnings than are tried: --initial can say what was there at first (${listed(keys)})`,
  ];
}
