import { sameJson } from '../../history/json.ts';
import { formatTruncatedValue } from '../register.ts';
import {
  type RuleViolation,
  type ExplanationClause,
  describeSpan,
  isWithoutEvent,
} from './violation.ts';
import type { WriteRequest } from './calls.ts';
import type { ChangeCauseIndex } from './causes.ts';
import {
  absentObjectSpan,
  findDeletedVersion,
  isDeletionWithoutRevision,
  type OperationObservations,
  type UnchangedRevisionRange,
} from './facts.ts';

/** The operations that an operation is checked against. */
export interface RuleCheckContext {
  readonly others: readonly OperationObservations[];
  /** The subset of `others` that certainly took effect earlier. */
  readonly earlier: readonly OperationObservations[];
  readonly causes: ChangeCauseIndex;
}

/** Returns the first rule that an operation violates, alone or together with one other. */
export function findRuleViolation(
  one: OperationObservations,
  { others, earlier, causes }: RuleCheckContext,
): RuleViolation | undefined {
  const { revision, oldest } = one;
  if (revision === undefined) return checkPairwiseRule(one, others, checkSharedPrecondition);
  const all = [one, ...others];
  // Only operations whose revision ranges overlap can contradict each other.
  const near = all.filter((other) => other.oldest <= revision && (other.revision ?? 0) >= oldest);
  return (
    checkWatchOrder(one) ??
    checkSelfConsistency(one) ??
    checkRejectedWrite(one) ??
    checkFreshness(one, earlier) ??
    checkDeletedVersion(one, earlier) ??
    checkPairwiseRule(one, near, checkWatchComplete) ??
    checkPairwiseRule(one, near, checkUniqueRevision) ??
    checkPairwiseRule(one, all, checkRevokedLease) ??
    checkPairwiseRule(one, near, checkSnapshotAgreement) ??
    checkPairwiseRule(one, others, checkSharedPrecondition) ??
    checkVersionCause(one, causes) ??
    checkPairwiseRule(one, all, (a, b) => checkRemovalCause(a, b, causes)) ??
    checkEventTypes(one)
  );
}

function checkPairwiseRule(
  one: OperationObservations,
  others: readonly OperationObservations[],
  rule: (a: OperationObservations, b: OperationObservations) => RuleViolation | undefined,
): RuleViolation | undefined {
  for (const other of others) {
    const breach = rule(one, other) ?? rule(other, one);
    if (breach !== undefined) return breach;
  }
  return undefined;
}

function ruleViolation(
  rule: RuleViolation['rule'],
  ...statements: ExplanationClause[]
): RuleViolation {
  return { rule, statements };
}

function checkWatchOrder(one: OperationObservations): RuleViolation | undefined {
  if (one.watch === undefined) return undefined;
  const { after, messages } = one.watch;
  const lastOf = new Map<string, number>();
  let last = after;
  let bookmark = 0;
  for (const message of messages) {
    if (!('mod' in message)) {
      bookmark = Math.max(bookmark, message.bookmark);
      continue;
    }
    const { name, mod } = message;
    const wrong = (how: string): RuleViolation =>
      ruleViolation('ordered', [
        one,
        `delivered the change of ${formatTruncatedValue(name)} in revision ${mod} ${how}`,
      ]);
    if (mod <= after) return wrong(`although the watch began after revision ${after}`);
    if (mod <= bookmark) return wrong(`after a bookmark for revision ${bookmark}`);
    if (lastOf.get(name) === mod) return wrong('twice');
    // Events may share a revision, because a lease deletes all of its objects at once.
    if (mod < last) return wrong(`after a change in revision ${last}`);
    lastOf.set(name, mod);
    last = mod;
  }
  return undefined;
}

/** Finds a version that is newer than the revision of its response, or a duplicate in a list. */
function checkSelfConsistency(one: OperationObservations): RuleViolation | undefined {
  const { spans, call } = one;
  const early = spans.find(({ from, to }) => from > to);
  if (early !== undefined) return ruleViolation('snapshot', describeSpan(one, early));
  if (call.f !== 'list') return undefined;
  const twice = spans.find((span) => spans.find(({ name }) => name === span.name) !== span);
  return (
    twice && ruleViolation('snapshot', [one, `found ${formatTruncatedValue(twice.name)} twice`])
  );
}

function checkRejectedWrite(one: OperationObservations): RuleViolation | undefined {
  if (one.call.applied) return undefined;
  const { name, mod = 0 } = one.call.input as WriteRequest;
  const expected = one.spans.find((span) => span.name === name && span.mod === mod);
  if (expected === undefined) return undefined;
  const [, found] = describeSpan(one, expected);
  return ruleViolation(
    'guarded',
    [one, 'was rejected'],
    [one, `${found}, which satisfies its precondition`],
  );
}

/** Revisions must follow real time. Only a watch or a cached list may lag. */
function checkFreshness(
  one: OperationObservations,
  earlier: readonly OperationObservations[],
): RuleViolation | undefined {
  const { revision = 0, mayLag, write } = one;
  if (mayLag) return undefined;
  const found = write === undefined ? revision : revision - 1;
  const newer = earlier.filter((other) => (other.revision ?? 0) > found);
  // A write is the clearest evidence of what the response missed.
  const other = newer.find((each) => each.write !== undefined) ?? newer[0];
  if (other === undefined) return undefined;
  const did =
    other.write === undefined ? 'seen' : `changed ${formatTruncatedValue(other.write.name)} in`;
  return ruleViolation(
    other.revision === revision ? 'unique' : 'fresh',
    [one, `returned revision ${revision}`],
    [other, `had already ${did} revision ${other.revision}`],
  );
}

/** A deletion without a revision is newer than any response that still has the deleted version. */
function checkDeletedVersion(
  one: OperationObservations,
  earlier: readonly OperationObservations[],
): RuleViolation | undefined {
  for (const deletion of earlier) {
    const span = findDeletedVersion(one, deletion);
    if (span !== undefined)
      return ruleViolation('fresh', describeSpan(one, span), [
        deletion,
        'had already deleted that version',
      ]);
  }
  return undefined;
}

function checkEventTypes(one: OperationObservations): RuleViolation | undefined {
  for (const { name, mod, value, previous, type } of one.watch?.events ?? []) {
    const expected = previous === 0 ? 'ADDED' : value === null ? 'DELETED' : 'MODIFIED';
    if (type === undefined || type === expected) continue;
    const object = `${formatTruncatedValue(name)}, which ${previous === 0 ? 'was absent' : 'existed'}`;
    const text = `delivered the type ${formatTruncatedValue(type)} in revision ${mod} for ${object}`;
    return ruleViolation('typed', [one, text]);
  }
  return undefined;
}

function checkWatchComplete(
  one: OperationObservations,
  other: OperationObservations,
): RuleViolation | undefined {
  const { watch, revision = 0 } = one;
  if (watch === undefined) return undefined;
  const missed = other.spans.find(
    ({ name, from, mod, previous }) =>
      // The span begins with a change.
      (mod > 0 || previous !== undefined) &&
      from > watch.after &&
      from <= revision &&
      !watch.events.some((event) => event.mod === from && event.name === name),
  );
  if (missed === undefined) return undefined;
  const text = `went from revision ${watch.after} to ${revision} without an event for ${formatTruncatedValue(missed.name)} in revision ${missed.from}`;
  return ruleViolation('complete', [one, text], describeSpan(other, missed));
}

function checkUniqueRevision(
  one: OperationObservations,
  other: OperationObservations,
): RuleViolation | undefined {
  if (one === other || one.write === undefined || other.write === undefined) return undefined;
  if (one.revision !== other.revision) return undefined;
  return ruleViolation(
    'unique',
    [one, `was assigned revision ${one.revision}`],
    [other, 'was assigned the same revision'],
  );
}

/** A deletion without a revision has no spans, so `checkSnapshotAgreement` cannot cover it. */
function checkSharedPrecondition(
  deletion: OperationObservations,
  other: OperationObservations,
): RuleViolation | undefined {
  if (!isDeletionWithoutRevision(deletion)) return undefined;
  const { name, mod } = deletion.write;
  if (other.call.outcome !== 'ok' || other.write?.name !== name || other.write.mod !== mod)
    return undefined;
  return ruleViolation(
    'guarded',
    [deletion, `deleted ${formatTruncatedValue(name)} of revision ${mod}`],
    [other, 'succeeded with the same precondition'],
  );
}

function checkRevokedLease(
  one: OperationObservations,
  revoke: OperationObservations,
): RuleViolation | undefined {
  const { call, revision = Infinity } = revoke;
  if (call.f !== 'revoke') return undefined;
  const left = one.spans.find(({ lease, to }) => lease === call.input && to >= revision);
  if (left === undefined) return undefined;
  const revoked = `had revoked that lease by revision ${revision}`;
  return ruleViolation('revoked', describeSpan(one, left), [revoke, revoked]);
}

/** Returns an operation's spans. A list also implies that the objects it omits are absent. */
function spansWithAbsentObjects(
  { call, spans, revision }: OperationObservations,
  objects: readonly UnchangedRevisionRange[],
): readonly UnchangedRevisionRange[] {
  if (call.f !== 'list' || revision === undefined) return spans;
  const all = [...spans];
  for (const { name } of objects) {
    if (!all.some((span) => span.name === name)) all.push(absentObjectSpan(name, revision));
  }
  return all;
}

function checkSnapshotAgreement(
  one: OperationObservations,
  other: OperationObservations,
): RuleViolation | undefined {
  for (const b of spansWithAbsentObjects(other, one.spans)) {
    for (const a of one.spans) {
      if (a.mod === 0 || a.from > b.to || b.from > a.to) continue;
      if (a.name !== b.name || isSameVersion(a, b)) continue;
      const isOfWrites = one.write !== undefined && other.write !== undefined;
      const isGap = isWithoutEvent(one, a) || (one === other && one.watch !== undefined);
      const rule = isOfWrites ? 'guarded' : isGap ? 'complete' : 'snapshot';
      return ruleViolation(rule, describeSpan(one, a), describeSpan(other, b));
    }
  }
  return undefined;
}

function isSameVersion(a: UnchangedRevisionRange, b: UnchangedRevisionRange): boolean {
  if (a.mod !== b.mod) return false;
  if (a.value === undefined || b.value === undefined) return true;
  return sameJson(a.value, b.value) && a.lease === b.lease;
}

/** A write is the cause of its own result. */
function isResultOfOwnWrite(
  { write }: OperationObservations,
  { previous }: UnchangedRevisionRange,
): boolean {
  return write !== undefined && previous !== undefined;
}

function checkVersionCause(
  one: OperationObservations,
  causes: ChangeCauseIndex,
): RuleViolation | undefined {
  const span = one.spans.find(
    (each) => each.mod > 0 && !isResultOfOwnWrite(one, each) && !causes.hasCauseForVersion(each),
  );
  if (span === undefined) return undefined;
  const because = 'no write invoked by then could have created that version';
  const unexplained = { name: span.name, because };
  return (
    checkSkippedVersion(one, span, causes) ?? {
      ...ruleViolation('written', describeSpan(one, span)),
      unexplained,
    }
  );
}

/** Explains an event that has no cause only because the watch skipped the version before it. */
function checkSkippedVersion(
  one: OperationObservations,
  span: UnchangedRevisionRange,
  causes: ChangeCauseIndex,
): RuleViolation | undefined {
  const skipped = causes.findSkippedVersion(span);
  if (skipped === undefined) return undefined;
  const because = `the request for that change names revision ${skipped} of the object, which the watch did not deliver`;
  const unexplained = { name: span.name, because };
  return { ...ruleViolation('complete', describeSpan(one, span)), unexplained };
}

function checkRemovalCause(
  one: OperationObservations,
  other: OperationObservations,
  causes: ChangeCauseIndex,
): RuleViolation | undefined {
  for (const gone of spansWithAbsentObjects(other, one.spans)) {
    if (gone.mod > 0 || isResultOfOwnWrite(other, gone)) continue;
    for (const present of one.spans) {
      if (present.mod === 0 || present.to >= gone.from || present.name !== gone.name) continue;
      if (causes.hasCauseForRemoval(present, gone.from)) continue;
      const because = 'no delete or lease expiry could have removed the object';
      const isOneEvent = one === other && gone.previous !== undefined;
      const before = isOneEvent ? [] : [describeSpan(one, present)];
      const breach = ruleViolation('kept', ...before, describeSpan(other, gone));
      const skipped = isOneEvent ? checkSkippedVersion(one, gone, causes) : undefined;
      return skipped ?? { ...breach, unexplained: { name: gone.name, because } };
    }
  }
  return undefined;
}
