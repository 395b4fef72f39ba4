import { type Model, MODELS, type Operation } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { checkCollection } from './collections.ts';
import { allMissWrites, selectConclusiveReads } from './convergence.ts';
import { checkCounter } from './counters.ts';
import { checkLock } from './locks.ts';
import {
  checkChunks,
  makeUnwrittenValueRule,
  COLLECTION_EXTRACTOR,
  REGISTER_EXTRACTOR,
  TRANSACTION_EXTRACTOR,
} from './provenance.ts';
import { checkQueue } from './queues.ts';
import { checkRegister, toUnconditionalWrites, isRegisterHistory } from './registers.ts';
import { allowStaleReads, isLinearizable, isRead, type SearchLimits } from './relaxation.ts';
import type { KeyEvidence, ClassificationRule } from './violation.ts';

const UNCONFIRMED_LOSS_MESSAGE =
  'is a final read and misses a write that may be lost: the run ended before it could repeat the read often enough';

const REGISTER_ANOMALY_RULES: readonly ClassificationRule[] = [
  makeUnwrittenValueRule(REGISTER_EXTRACTOR),
  (operations, evidence) =>
    isRegisterHistory(operations, evidence.model)
      ? checkRegister(operations, evidence)
      : operations,
];

/** The classification rules per model. Violations of any other model are of the kind `other`. */
const ANOMALY_RULES_BY_MODEL: ReadonlyMap<string, readonly ClassificationRule[]> = new Map([
  ['register', REGISTER_ANOMALY_RULES],
  ['cas-register', REGISTER_ANOMALY_RULES],
  ['kv', [...REGISTER_ANOMALY_RULES, checkChunks]],
  ['txn-kv', [makeUnwrittenValueRule(TRANSACTION_EXTRACTOR)]],
  ['set', [makeUnwrittenValueRule(COLLECTION_EXTRACTOR), checkCollection]],
  ['append-list', [makeUnwrittenValueRule(COLLECTION_EXTRACTOR), checkCollection]],
  ['queue', [makeUnwrittenValueRule(COLLECTION_EXTRACTOR), checkQueue]],
  ['counter', [checkCounter]],
  ['lease-lock', [checkLock]],
]);

export function hasClassificationRules({ name }: Model): boolean {
  return ANOMALY_RULES_BY_MODEL.has(name);
}

/** Maps `lagging-register` to the `cas-register` that it relaxes, whose rules classify it. */
export function toStrictModel(model: Model): Model {
  if (model.name !== 'lagging-register') return model;
  return defined(MODELS.get('cas-register'), 'cas-register is a built-in model');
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
  evidence: KeyEvidence,
  limits: SearchLimits,
): Promise<void> {
  const { model } = evidence;
  const rules = ANOMALY_RULES_BY_MODEL.get(model.name);
  if (rules === undefined) return evidence.addForKey('other', null, 'is not linearizable');
  const known = operations.filter((each) => each.outcome === 'ok' || !isRead(each));
  const applyRules = async (to: KeyEvidence): Promise<readonly Operation[]> => {
    const left = rules.reduce<readonly Operation[]>((history, rule) => rule(history, to), known);
    if (!isRegisterHistory(left, model)) await findLostWrite(left, to, limits);
    return left;
  };
  const rest = await applyRules(evidence);
  const finalRead = known.find((each) => evidence.isFinal(each) && isRead(each));
  if (finalRead !== undefined && selectConclusiveReads(known, evidence).length === 0) {
    const strong = evidence.withStrongReads();
    await applyRules(strong);
    if (strong.has('lost-write')) evidence.add('other', finalRead, () => UNCONFIRMED_LOSS_MESSAGE);
  }
  const decide = (history: readonly Operation[]): Promise<boolean | undefined> =>
    isLinearizable(history, model, limits);
  const isRegister = isRegisterHistory(rest, model);

  // Without conditional writes, stale reads can explain a read of any written value.
  const isUnconditional = isRegister && rest.every((each) => isUnconditionalStep(each, model));
  const isOnlyStale = isUnconditional || (await decide(allowStaleReads(rest)));
  if (isOnlyStale === undefined) {
    evidence.addForKey(
      'other',
      null,
      'has violations that could not be classified within the budget',
    );
  } else if (isOnlyStale) {
    const isExplained = (['stale-read', 'stale-or-lost', 'lost-write'] as const).some((kind) =>
      evidence.has(kind),
    );
    const read = rest.find(isRead);
    if (!isExplained && read !== undefined && (await decide(rest)) !== true) {
      evidence.addForKey('stale-or-lost', read.f, 'is linearizable only if some reads are stale');
    }
  } else if (isRegister && (await decide(allowStaleReads(toUnconditionalWrites(rest, model))))) {
    // An operation that missed a lost write is not counted again as a lost update.
    if (!evidence.has('lost-update') && !evidence.has('lost-write')) {
      evidence.addForKey('lost-update', 'cas', 'has a conditional update that missed a write');
    }
  } else evidence.addForKey('other', null, 'has a violation of no known kind');
  if (evidence.violations.length === 0) evidence.addForKey('other', null, 'is not linearizable');
}

function isUnconditionalStep(operation: Operation, model: Model): boolean {
  const { requires, forbids } = model.overwrite?.(operation) ?? {};
  return isRead(operation) || (requires === undefined && forbids === undefined);
}

/** Finds a lost write by search, for models whose rules cannot identify the missed write. */
async function findLostWrite(
  operations: readonly Operation[],
  evidence: KeyEvidence,
  limits: SearchLimits,
): Promise<void> {
  const { model } = evidence;
  const reads = selectConclusiveReads(operations, evidence);
  const [read] = reads;
  if (read === undefined || model.structure !== undefined) return;
  const mutations = operations.filter((each) => !isRead(each));
  if (!(await allMissWrites(reads, mutations, model, limits))) return;
  // If the mutations alone are not linearizable, every read fails the check and proves nothing.
  if ((await isLinearizable(mutations, model, limits)) !== true) return;
  evidence.add('lost-write', read, () => 'is a final read and misses an acknowledged write');
}
