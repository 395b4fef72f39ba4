import { type Model, MODELS, type Operation } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { findCollectionViolations } from './collections.ts';
import { doAllReadsMissWrites, selectConclusiveFinalReads } from './convergence.ts';
import { findCounterViolations } from './counters.ts';
import { findLockViolations } from './locks.ts';
import { findWritesMissedByAll } from './missed-writes.ts';
import { classifyNamespace } from './namespaces.ts';
import { confirmObservedWrites } from './observed-values.ts';
import {
  findDuplicateAppends,
  findUnwrittenEmptyStrings,
  makeUnwrittenValueRule,
  COLLECTION_EXTRACTOR,
  REGISTER_EXTRACTOR,
  TRANSACTION_EXTRACTOR,
} from './provenance.ts';
import { findQueueViolations, reportPossiblyLostElements } from './queues.ts';
import { findRegisterViolations, toUnconditionalWrites, isRegisterHistory } from './registers.ts';
import {
  backdateReadInvocations,
  isLinearizable,
  isRead,
  postponeReadCompletions,
  type SearchLimits,
} from './relaxation.ts';
import type { KeyViolationCollector, ClassificationRule } from './violation.ts';

const POSSIBLE_LOST_WRITE_MESSAGE =
  'is a final read and misses a write that may be lost: the run ended before it could repeat the read often enough';

const REGISTER_ANOMALY_RULES: readonly ClassificationRule[] = [
  makeUnwrittenValueRule(REGISTER_EXTRACTOR),
  (operations, evidence) =>
    isRegisterHistory(operations, evidence.model)
      ? findRegisterViolations(operations, evidence)
      : operations,
];

/** The classification rules per model. Violations of any other model are of the kind `other`. */
const ANOMALY_RULES_BY_MODEL: ReadonlyMap<string, readonly ClassificationRule[]> = new Map([
  ['register', REGISTER_ANOMALY_RULES],
  ['cas-register', REGISTER_ANOMALY_RULES],
  ['kv', [findUnwrittenEmptyStrings, ...REGISTER_ANOMALY_RULES, findDuplicateAppends]],
  ['txn-kv', [makeUnwrittenValueRule(TRANSACTION_EXTRACTOR)]],
  ['set', [makeUnwrittenValueRule(COLLECTION_EXTRACTOR), findCollectionViolations]],
  ['append-list', [makeUnwrittenValueRule(COLLECTION_EXTRACTOR), findCollectionViolations]],
  ['queue', [makeUnwrittenValueRule(COLLECTION_EXTRACTOR), findQueueViolations]],
  ['counter', [findCounterViolations]],
  ['lease-lock', [findLockViolations]],
]);

export function hasClassificationRules({ name }: Model): boolean {
  return name === 'kubernetes' || ANOMALY_RULES_BY_MODEL.has(name);
}

/** Maps `lagging-register` to the `cas-register` that it relaxes, whose rules classify it. */
export function toUnrelaxedModel(model: Model): Model {
  if (model.name !== 'lagging-register') return model;
  return defined(MODELS.get('cas-register'), 'the built-in model cas-register is missing');
}

/**
 * Classifies all violations of a key that is not linearizable, and adds them to `evidence`.
 *
 * The rules of the model count the violations that single operations prove, and remove them. The
 * checker then decides the remaining history with stale reads allowed. Unless it finds a legal order,
 * the key also has a violation of the kind `other`, so no violation stays hidden behind a milder one.
 */
export async function classifyKeyViolations(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
  limits: SearchLimits,
): Promise<void> {
  const { model } = evidence;
  if (model.name === 'kubernetes') return classifyNamespace(operations, evidence, limits);
  const rules = ANOMALY_RULES_BY_MODEL.get(model.name);
  if (rules === undefined)
    return evidence.addUnattributedViolation('other', null, 'is not linearizable');
  const known = operations.filter((each) => each.outcome === 'ok' || !isRead(each));
  const applyRules = async (to: KeyViolationCollector): Promise<readonly Operation[]> => {
    const left = rules.reduce<readonly Operation[]>((history, rule) => rule(history, to), known);
    if (!isRegisterHistory(left, model)) await findLostWrite(left, to, limits);
    return left;
  };
  const rest = await applyRules(evidence);
  const finalRead = known.find((each) => evidence.isInFinalReads(each) && isRead(each));
  if (finalRead !== undefined && selectConclusiveFinalReads(known, evidence).length === 0) {
    const strong = evidence.emptyCopyWithStrongReads();
    await applyRules(strong);
    const finalReads = rest.filter((each) => evidence.isInFinalReads(each) && isRead(each));
    // For a register, the rules also infer a rollback from reads other than the final ones.
    const mayBeRolledBack = isRegisterHistory(rest, model)
      ? findWritesMissedByAll(finalReads, rest, model).length > 0
      : strong.hasViolation('dirty-read');
    if (strong.hasViolation('lost-write') || mayBeRolledBack) {
      const losses = strong.violations.filter(
        ({ kind }) => kind === 'lost-write' || kind === 'dirty-read',
      );
      for (const suspected of losses.length > 0 ? losses : [undefined])
        evidence.addViolation('other', finalRead, () => POSSIBLE_LOST_WRITE_MESSAGE, { suspected });
    }
  }
  const decide = (history: readonly Operation[]): Promise<boolean | undefined> =>
    isLinearizable(history, model, limits);
  const isRegister = isRegisterHistory(rest, model);

  // Without conditional writes, stale reads can explain a read of any written value.
  const isUnconditional = isRegister && rest.every((each) => isReadOrBlindWrite(each, model));
  const isOnlyStale =
    isUnconditional ||
    (await decide(
      backdateReadInvocations(evidence.hasWeakReads ? postponeReadCompletions(rest) : rest),
    ));
  if (isOnlyStale === undefined) {
    evidence.addUnattributedViolation(
      'other',
      null,
      'has violations that could not be classified within the budget',
    );
  } else if (isOnlyStale) {
    const isExplained = (['stale-read', 'stale-or-lost', 'lost-write'] as const).some((kind) =>
      evidence.hasViolation(kind),
    );
    const read = rest.find(isRead);
    if (!isExplained && read !== undefined && (await decide(rest)) !== true) {
      evidence.addUnattributedViolation(
        'stale-or-lost',
        read.f,
        'is linearizable only if some reads are stale',
      );
    }
  } else if (
    isRegister &&
    (await decide(backdateReadInvocations(toUnconditionalWrites(rest, model))))
  ) {
    // An operation that missed a lost write is not counted again as a lost update.
    if (!evidence.hasViolation('lost-update') && !evidence.hasViolation('lost-write')) {
      evidence.addUnattributedViolation(
        'lost-update',
        'cas',
        'has a conditional update that missed a write',
      );
    }
  } else if (!(await reportPossiblyLostElements(rest, evidence, limits)))
    evidence.addUnattributedViolation(
      'other',
      null,
      'has a violation that matches no known anomaly kind',
    );
  if (evidence.violations.length === 0)
    evidence.addUnattributedViolation('other', null, 'is not linearizable');
}

function isReadOrBlindWrite(operation: Operation, model: Model): boolean {
  const { requires, forbids } = model.overwrite?.(operation) ?? {};
  return isRead(operation) || (requires === undefined && forbids === undefined);
}

/** Finds a lost or rolled-back write by search, for models whose rules cannot identify the missed write. */
async function findLostWrite(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
  limits: SearchLimits,
): Promise<void> {
  const { model } = evidence;
  const reads = selectConclusiveFinalReads(operations, evidence);
  const [read] = reads;
  if (read === undefined || model.structure !== undefined) return;
  // If the mutations alone are not linearizable, every read fails the check and proves nothing.
  const isOneMissed = async (mutations: readonly Operation[]): Promise<boolean> =>
    (await doAllReadsMissWrites(reads, mutations, model, limits)) &&
    (await isLinearizable(mutations, model, limits)) === true;
  if (await isOneMissed(operations.filter((each) => !isRead(each)))) {
    evidence.addViolation(
      'lost-write',
      read,
      () => 'is a final read and misses an acknowledged write',
    );
  } else if (
    operations.some(({ outcome }) => outcome === 'info') &&
    (await isOneMissed(confirmObservedWrites(operations, model)))
  ) {
    const predicate = 'is a final read and misses a write that an earlier read returned';
    evidence.addViolation('dirty-read', read, () => predicate);
  }
}
