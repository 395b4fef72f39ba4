import { show } from '../register.ts';
import type { Facts, Span } from './facts.ts';

/** What an informer may rely on. Every explanation ends with one of these. */
export const RULES = {
  fresh: 'an answer must not be older than one that was given before',
  snapshot: 'all answers must agree on the state at a revision',
  ordered: 'a watch must deliver events in order, each once',
  complete: 'a watch must not skip an event',
  written: 'every version must come from a write',
  guarded: 'a write must succeed exactly when its guard holds',
  unique: 'every write must get a revision of its own',
  kept: 'an object must stay until it is deleted or its lease ends',
  revoked: 'an object must end with its lease',
} as const;

/** An operation, and the words that follow its name in a sentence. */
export type Statement = readonly [who: Facts, says: string];

/** One or two operations that break a rule. */
export interface Breach {
  readonly rule: keyof typeof RULES;
  readonly statements: readonly Statement[];
  /** Present when the breach is that no other operation explains a change of this object. */
  readonly unexplained?: { readonly name: string; readonly because: string };
}

export function explain(
  { rule, statements, unexplained }: Breach,
  nameOf: (who: Facts) => string,
): string {
  const parts = statements.map(
    ([who, says], i) => `${who === statements[i - 1]?.[0] ? 'it' : nameOf(who)} ${says}`,
  );
  const what =
    unexplained === undefined
      ? parts.join(', but ')
      : `${parts.join(', and ')}, but ${unexplained.because}`;
  return `${what}: ${RULES[rule]}`;
}

/** What an operation says by one of its spans. */
export function stating(who: Facts, span: Span): Statement {
  const { name, from, to, mod, value, lease, previous, isReplaced = false } = span;
  const object = show(name);
  const leased = lease === undefined ? '' : ` with lease ${show(lease)}`;
  const holding = `${object} = ${show(value ?? null)}${leased}`;
  const did = (what: string): Statement => [
    who,
    who.watch === undefined ? what : `reported that somebody ${what}`,
  ];
  if (isReplaced) {
    const what = mod === 0 ? `created ${object}` : `replaced ${object} of revision ${mod}`;
    const first = mod === 0 && from < to ? `, as its first change after revision ${from}` : '';
    return did(`${what} in revision ${to + 1}${first}`);
  }
  if (previous !== undefined) {
    const last = to > from ? `, as its last change up to revision ${to}` : '';
    return did(
      `${mod === 0 ? `deleted ${object}` : `wrote ${holding}`} in revision ${from}${last}`,
    );
  }
  const found = mod === 0 ? `no ${object}` : `${holding} (written in revision ${mod})`;
  return [who, `found ${found} at revision ${to}`];
}
