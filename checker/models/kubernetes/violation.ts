import { formatTruncatedValue } from '../register.ts';
import type { OperationObservations, UnchangedRevisionRange } from './facts.ts';

/** The guarantees that a Kubernetes informer relies on. Every explanation ends with one of them. */
export const GUARANTEE_DESCRIPTIONS = {
  fresh: 'a response must not be older than an earlier response',
  snapshot: 'all responses must agree on the state at a revision',
  ordered: 'a watch must deliver events in order and exactly once',
  complete: 'a watch must not skip an event',
  typed: 'an event must have the type of its change',
  written: 'every version must come from a write',
  guarded: 'a write must succeed if and only if its precondition holds',
  unique: 'every write must get a unique revision',
  kept: 'an object must exist until it is deleted or its lease ends',
  revoked: 'an object must be deleted when its lease ends',
} as const;

/** An operation and the text that follows its name in an explanation. */
export type ExplanationClause = readonly [subject: OperationObservations, text: string];

/** A violation of a rule by one or two operations. */
export interface RuleViolation {
  readonly rule: keyof typeof GUARANTEE_DESCRIPTIONS;
  readonly statements: readonly ExplanationClause[];
  /** Set if the violation is a change to this object that no operation explains. */
  readonly unexplained?: { readonly name: string; readonly because: string };
}

export function explainRuleViolation(
  { rule, statements, unexplained }: RuleViolation,
  nameOf: (subject: OperationObservations) => string,
): string {
  const parts = statements.map(
    ([subject, text], i) =>
      `${subject === statements[i - 1]?.[0] ? 'it' : nameOf(subject)} ${text}`,
  );
  const what =
    unexplained === undefined
      ? parts.join(', but ')
      : `${parts.join(', and ')}, but ${unexplained.because}`;
  return `${what}: ${GUARANTEE_DESCRIPTIONS[rule]}`;
}

/** Whether a watch implies the span by delivering no event for an object that it knew. */
export function isWithoutEvent(
  { watch }: OperationObservations,
  { previous, isReplaced }: UnchangedRevisionRange,
): boolean {
  return watch !== undefined && previous === undefined && isReplaced !== true;
}

/** Describes the observation that one span of an operation represents. */
export function describeSpan(
  subject: OperationObservations,
  span: UnchangedRevisionRange,
): ExplanationClause {
  const { name, from, to, mod, value, lease, previous, isReplaced = false } = span;
  const object = formatTruncatedValue(name);
  const leased = lease === undefined ? '' : ` with lease ${formatTruncatedValue(lease)}`;
  const holding = `${object} = ${formatTruncatedValue(value ?? null)}${leased}`;
  const did = (what: string): ExplanationClause => [
    subject,
    subject.watch === undefined ? what : `reported that a client ${what}`,
  ];
  if (isWithoutEvent(subject, span))
    return [subject, `still had ${object} of revision ${mod} when it reached revision ${to}`];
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
  return [subject, `found ${found} at revision ${to}`];
}
