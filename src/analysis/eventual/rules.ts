import type { Json, Operation } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import type { AnomalyCollector } from './anomalies.ts';
import type { DelayMeter } from './delays.ts';
import {
  type EventualHistory,
  explainMissingReads,
  findFinalPhase,
  toReadAttempt,
} from './history.ts';

export interface CheckContext {
  readonly history: EventualHistory;
  readonly anomalies: AnomalyCollector;
  readonly delays: DelayMeter;
  /** Throws when the budget is exhausted. */
  readonly checkBudget: () => void;
}

export interface ObjectOutcome {
  /** See `EventualResult.undecided`. */
  readonly undecided?: string | undefined;
  /** Whether the delays of the updates could be measured. */
  readonly isMeasured: boolean;
}

export interface CheckOutcome extends ObjectOutcome {
  /** See `EventualResult.caveat`. */
  readonly caveat?: string | undefined;
  /** The successful final reads. */
  readonly finalReads: readonly Operation[];
}

/** The definition of an eventual model. */
export interface EventualRules {
  /** The functions that the check accepts. */
  readonly functions: readonly string[];
  readonly isRead: (operation: Operation) => boolean;
  readonly isUpdate: (operation: Operation) => boolean;
  /** Describes what is wrong with the input or the result of an operation. */
  findProblem(operation: Operation): string | undefined;
  check(context: CheckContext): CheckOutcome;
}

/** The operations on one object. */
export interface ObjectHistory {
  readonly key: string | undefined;
  /** The updates with the outcome `ok` or `info`. */
  readonly updates: readonly Operation[];
  readonly failedUpdates: readonly Operation[];
  /** The successful reads. */
  readonly reads: readonly Operation[];
  readonly finalReads: readonly Operation[];
  /** See `FinalPhase.startNs`. */
  readonly finalNs: number;
}

/** Reading the clock costs as much as a simple step, so loops over operations do it this rarely. */
export const OPERATIONS_PER_BUDGET_CHECK = 64;

export type ValueIdentity = number | string;

export function identify(value: Json): ValueIdentity {
  return typeof value === 'number' ? value : canonicalJson(value);
}

const isRead = ({ f }: Operation): boolean => f === 'read';
const isUpdate = ({ f }: Operation): boolean => f !== 'read';

/** Defines a model that checks each key as a separate object, whose only read is `read`. */
export function defineObjectModel(
  updates: readonly string[],
  findProblem: EventualRules['findProblem'],
  checkObject: (object: ObjectHistory, context: CheckContext) => ObjectOutcome,
): EventualRules {
  const check = (context: CheckContext): CheckOutcome => checkEachObject(context, checkObject);
  return { functions: ['read', ...updates], isRead, isUpdate, findProblem, check };
}

function checkEachObject(
  context: CheckContext,
  check: (object: ObjectHistory, context: CheckContext) => ObjectOutcome,
): CheckOutcome {
  const { history, checkBudget } = context;
  const { operations, failed, annotations } = history;
  const failedByKey = Map.groupBy(failed, ({ key }) => key);
  const failedReadsByKey = Map.groupBy(annotations.failedReads, ({ key }) => key);
  const outcomes = Array.from(
    Map.groupBy(operations, ({ key }) => key),
    ([key, own]) => {
      checkBudget();
      const [attempts, updates] = [own.filter(isRead), own.filter(isUpdate)];
      const failedUpdates = failedByKey.get(key) ?? [];
      const phase = findFinalPhase(history, updates, [
        ...attempts.map((read) => toReadAttempt(read, annotations)),
        ...(failedReadsByKey.get(key) ?? []),
      ]);
      const finalNs = phase.startNs;
      const reads = attempts.filter(({ outcome }) => outcome === 'ok');
      const finalReads = reads.filter(({ invokeTime }) => invokeTime >= finalNs);
      const outcome = check({ key, updates, failedUpdates, reads, finalReads, finalNs }, context);
      const undecided = explainMissingReads(history, phase, finalReads) ?? outcome.undecided;
      return { key, undecided, isMeasured: outcome.isMeasured, finalReads };
    },
  );
  const finalReads = outcomes.flatMap((one) => one.finalReads);
  const { key, undecided } = outcomes.find((one) => one.undecided !== undefined) ?? {};
  return {
    undecided: undecided && (outcomes.length > 1 ? `key ${key}: ${undecided}` : undecided),
    isMeasured: outcomes.every(({ isMeasured }) => isMeasured),
    finalReads,
  };
}
