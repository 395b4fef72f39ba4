/** The weights, names and descriptions of the entries of an own load. */
import { hash } from 'node:crypto';
import { usageError } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { formatPercent } from '../../lib/text.ts';
import type { OwnEntry } from './load/own-load.ts';

const WEIGHT_PATTERN = /^(.*)@(\d+(?:\.\d+)?)$/s;
const SHOWN_SOURCE_LENGTH_MAX = 200;

/** Splits a final `@WEIGHT` from an entry. The default weight is 1. */
export function splitWeight(text: string): { readonly text: string; readonly weight: number } {
  const [, rest = text, weight = '1'] = WEIGHT_PATTERN.exec(text.trim()) ?? [];
  return { text: rest.trim(), weight: Number(weight) };
}

/**
 * Gives each entry a distinct name that a threshold can contain, and drops those of weight 0. Entries
 * with one name become `NAME-1`, `NAME-2` and so on.
 *
 * @throws UserError (`usage`, GONG-E975) if no entry remains
 */
export function nameEntries<Entry extends OwnEntry>(given: readonly Entry[]): readonly Entry[] {
  const names = given.map(({ name }) => name.replaceAll(/[^\p{L}\p{N}_.-]/gu, '_'));
  const taken = new Set(names);
  const named = given.map((entry, i) => {
    const stem = names[i] ?? '';
    if (names.indexOf(stem) === names.lastIndexOf(stem)) return { ...entry, name: stem };
    let number = 1;
    while (taken.has(`${stem}-${number}`)) number++;
    taken.add(`${stem}-${number}`);
    return { ...entry, name: `${stem}-${number}` };
  });
  const total = sumWeights(named);
  if (total > 0 && total < Infinity) return named.filter(({ weight }) => weight > 0);
  throw usageError({
    code: 'GONG-E975',
    what: `the weights of the load add up to ${total}`,
    why: 'each entry gets its share of the sum of the weights',
    fix: 'give at least one entry a weight such as @1',
  });
}

/** @param content - everything that determines the work of a load, without secrets */
export function digestLoad(content: unknown): string {
  return hash('sha256', JSON.stringify(content)).slice(0, 12);
}

/** Returns a line such as `get, 90 %: GET /kv/{key}` for each entry. */
export function describeEntries(entries: readonly OwnEntry[]): readonly string[] {
  const total = sumWeights(entries);
  return entries.map(({ name, weight, source }) => {
    const isLong = source.length > SHOWN_SOURCE_LENGTH_MAX;
    const shown = isLong ? `${source.slice(0, SHOWN_SOURCE_LENGTH_MAX)}…` : source;
    return escapeToOneLine(`${name}, ${formatPercent(weight / total)}: ${shown}`);
  });
}

/** Returns a text such as `get 90 %` for each entry. */
export function listEntryShares(entries: readonly OwnEntry[]): readonly string[] {
  const total = sumWeights(entries);
  return entries.map(({ name, weight }) => `${name} ${formatPercent(weight / total)}`);
}

function sumWeights(entries: readonly OwnEntry[]): number {
  return entries.reduce((sum, { weight }) => sum + weight, 0);
}
