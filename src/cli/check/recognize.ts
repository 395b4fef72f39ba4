import { Cursor, findMalformed, type Json, MODELS } from '../../../checker/index.ts';
import type { ReadHistory } from '../../histories/read.ts';
import { defined } from '../../lib/assert.ts';

export interface Recognized {
  readonly objects: 'lists' | 'registers';
  /** The model `multi-register` lets an absent register read as 0. Isolation levels do not. */
  readonly readsZero: boolean;
  /** The reader took reads of nil for reads without a result, as Knossos does, and left them out. */
  readonly lacksNilReads: boolean;
}

/** Whether a history consists of transactions in Elle's words: `r` with `append`, or with `w`. */
export function recognize({ columns, remarks }: ReadHistory): Recognized | undefined {
  const words = new Set<Json | undefined>();
  let readsZero = false;
  for (const some of columns.refused === undefined ? [columns] : [columns, columns.refused]) {
    const cursor = new Cursor(some);
    for (let row = 0; row < some.size; row++) {
      const { f, input, output } = cursor.at(row);
      const parts = output ?? input;
      if (f !== 'txn' || !isList(parts) || !parts.every(isList)) return undefined;
      for (const [word, , value] of parts) {
        words.add(word);
        readsZero ||= word === 'r' && value === 0;
      }
    }
  }
  const lacksNilReads = remarks.some((remark) => remark.includes('--nil absent'));
  if (words.has('append')) return { objects: 'lists', readsZero, lacksNilReads };
  const model = defined(MODELS.get('multi-register'), 'a model of registers');
  const isOfRegisters =
    words.has('w') && columns.keys.length === 0 && findMalformed(columns, model) === undefined;
  return isOfRegisters ? { objects: 'registers', readsZero, lacksNilReads } : undefined;
}

function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value);
}
