import { accountsOf } from '../engines/totals.ts';
import { canonicalJson } from '../history/json.ts';
import type { Model } from '../models/model.ts';
import { microsOf, multiRegister } from '../models/multi-register.ts';
import { txnKv } from '../models/txn-kv.ts';
import { Cursor, type Table } from '../history/table.ts';

/**
 * For each kind of container: the function that puts a value in, and the one that takes a value
 * out. The latter returns null when it found the container empty.
 */
export const CONTAINERS: Partial<Record<string, { readonly put: string; readonly take: string }>> =
  {
    queue: { put: 'enqueue', take: 'dequeue' },
    bag: { put: 'enqueue', take: 'dequeue' },
    stack: { put: 'push', take: 'pop' },
  };

/** For each collection that only grows: the functions that add a value and that read all. */
export const COLLECTIONS: Partial<Record<string, { readonly put: string; readonly read: string }>> =
  {
    set: { put: 'add', read: 'read' },
    list: { put: 'append', read: 'read' },
  };

/**
 * Finds the weak mutations that can matter for an order of the strong operations. Weak operations
 * are those whose outcome counts as unknown; strong ones count as recorded. The others can be left
 * out, for these reasons:
 *
 * - *Set, list*: suppose that a weak mutation adds a value which no strong read returned. In a
 *   legal order it comes after all strong reads, so none of them changes without it.
 * - *Queue, bag, stack*: suppose that a weak mutation puts in a value which no strong operation
 *   took out. Remove it together with the weak operation that takes this copy out, if there is one.
 *   The order of the other values stays the same, and the container is still empty where it was. If
 *   no value can then be put in more often than strong operations take it out, a legal order leaves
 *   none for weak takes, so these can go as well.
 * - *Several registers*: suppose that a weak mutation writes no value that a strong operation read
 *   in the same register. Nothing between it and the next write of these registers read them, so
 *   everything stays legal without it.
 * - *Ids*: nobody knows which id a weak operation got, so it conflicts with none.
 * - Other objects: all weak mutations matter.
 *
 * @param strong - rows, ascending
 * @param weak - rows of weak mutations, ascending
 */
export function mattersInside(
  table: Table,
  model: Model,
  strong: readonly number[],
  weak: number[],
): number[] {
  const structure = model.structure ?? '';
  const collection = COLLECTIONS[structure];
  if (collection !== undefined) return readByStrong(table, strong, weak);
  if (structure === 'ids') return [];
  if (model.name === multiRegister.name) return leftForStrong(table, strong, weak);
  const container = CONTAINERS[structure];
  if (container !== undefined) return movedByStrong(table, strong, weak, container.put);
  return weak;
}

/**
 * Of the weak mutations that matter, finds those that put in what strong operations took out or
 * read. For accounts and counters these are all: a statement about a total is a statement about
 * every change.
 */
export function madeInside(
  table: Table,
  model: Model,
  mattering: readonly number[],
): readonly number[] {
  if (model.name === txnKv.name) {
    const cursor = new Cursor(table.columns);
    const accounts = accountsOf(mattering.values().map((row) => cursor.at(row)));
    return accounts === undefined ? [] : mattering;
  }
  const structure = model.structure ?? '';
  if (structure === 'counter' || structure === 'grow-counter') return mattering;
  const put = (CONTAINERS[structure] ?? COLLECTIONS[structure])?.put;
  const { f, functions } = table.columns;
  return mattering.filter((row) => functions[f[row] as number] === put);
}

function readByStrong(table: Table, strong: readonly number[], weak: number[]): number[] {
  const { output, input, values } = table.columns;
  const seen = new Set<number>();
  for (const row of strong) {
    for (const element of values.elements(output[row] as number) ?? []) seen.add(element);
  }
  return weak.filter((row) => seen.has(input[row] as number));
}

function leftForStrong(table: Table, strong: readonly number[], weak: number[]): number[] {
  const cursor = new Cursor(table.columns);
  const registers = (row: number, isWrite: boolean): readonly string[] =>
    microsOf(cursor.at(row))
      .filter((micro) => micro.isWrite === isWrite)
      .map(({ key, value }) => canonicalJson([key, value]));
  const read = new Set(strong.flatMap((row) => registers(row, false)));
  return weak.filter((row) => registers(row, true).some((written) => read.has(written)));
}

function movedByStrong(
  table: Table,
  strong: readonly number[],
  weak: number[],
  put: string,
): number[] {
  const { output, input, f, functions } = table.columns;
  const puts = functions.indexOf(put);
  // For each value: how often strong operations took it out, minus how often it can have come in.
  const balance = new Map<number, number>();
  const add = (value: number, change: number): void => {
    balance.set(value, (balance.get(value) ?? 0) + change);
  };
  const taken = new Set<number>();
  for (const row of strong) {
    if (f[row] === puts) add(input[row] as number, -1);
    else {
      taken.add(output[row] as number);
      add(output[row] as number, 1);
    }
  }
  const kept = weak.filter((row) => f[row] !== puts || taken.has(input[row] as number));
  for (const row of kept) if (f[row] === puts) add(input[row] as number, -1);
  for (const count of balance.values()) if (count < 0) return kept;
  return kept.filter((row) => f[row] === puts);
}
