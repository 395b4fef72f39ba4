import type { Json, Operation } from '../history/history.ts';
import { formatKeySuffix, formatTruncatedValue } from './register.ts';

/** Formats an operation, as in `dequeue of k1 → 3`. Without `result` there is no arrow. */
export function describeCall(operation: Operation, result?: string): string {
  const { f, input, outcome } = operation;
  const of = formatKeySuffix(operation);
  const argument = input === null ? '' : ` ${formatTruncatedValue(input)}`;
  if (outcome === 'info') return `${f}${of}${argument} (outcome unknown)`;
  return `${f}${of}${argument}${result === undefined ? '' : ` → ${result}`}`;
}

/** Formats a collection for display: `empty`, or its truncated elements. */
export function showElements(state: Json): string {
  return Array.isArray(state) && state.length === 0 ? 'empty' : formatTruncatedValue(state);
}

/** Formats a count with its noun, as in `1 element` or `3 elements`. */
export function formatCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
