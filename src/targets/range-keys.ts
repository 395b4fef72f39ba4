import type { RangeBounds } from '../contracts/transaction-steps.ts';
import { epochOfKeyNumber } from '../lib/epoch-keys.ts';

/** Whether a correct store may return this key. The longer keys of another epoch can sort between the bounds. */
export function belongsInRange(key: string, [from, to]: RangeBounds): boolean {
  const stem = from.replace(/\d+$/, '');
  if (key < from || key >= to || !/^\d+$/.test(key.slice(stem.length))) return false;
  const epochOf = (name: string): number => epochOfKeyNumber(Number(name.slice(stem.length)));
  return key.length === from.length || epochOf(key) !== epochOf(from);
}
