import type { Operation } from '../../../checker/index.ts';
import { formatDuration, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { EventualModel, EventualResult } from '../../results/eventual.ts';
import type { LoadedHistory } from '../histories/read.ts';
import { createLineMapper, formatLocation } from '../judge/choose-model.ts';
import { type Annotations, NO_ANNOTATIONS } from './annotations.ts';
import {
  AnomalyCollector,
  EVENTUAL_CATALOG,
  formatValue,
  toReportedOperation,
} from './anomalies.ts';
import { eventualCounter } from './counters.ts';
import { DelayMeter, type ReadDelays } from './delays.ts';
import {
  type EventualHistory,
  listOperations,
  listSome,
  readerOf,
  toEventualHistory,
} from './history.ts';
import { isJepsenLogOperation, jepsenLog } from './jepsen-log.ts';
import { kafkaLog } from './kafka-log.ts';
import type { EventualRules } from './rules.ts';
import { eventualSet } from './sets.ts';

/** Maelstrom's wait. Some nodes exchange their state only every five seconds. */
const DEFAULT_WAIT_NS = 10 * SECOND;

const RULES: Readonly<Record<EventualModel, EventualRules>> = {
  'eventual-set': eventualSet,
  'eventual-counter': eventualCounter,
  kafka: kafkaLog,
};

export interface EventualCheckOptions {
  /** The name of the history in messages. */
  readonly name: string;
  readonly model: EventualModel;
  /** See `toEventualHistory`. */
  readonly waitNs?: number | undefined;
  readonly annotations?: Annotations | undefined;
  /** Whether the analysis has `reads`. */
  readonly describesReads?: boolean;
  readonly checkBudget?: () => void;
}

export interface EventualAnalysis {
  readonly result: EventualResult;
  /** Undefined unless it was requested, and if `result.times` is null. */
  readonly reads: ReadDelays | undefined;
}

/** @throws UserError (`usage`, GONG-E104) if an operation does not belong to the model */
export function checkEventualHistory(
  loaded: LoadedHistory,
  options: EventualCheckOptions,
): EventualAnalysis {
  const { model, waitNs = DEFAULT_WAIT_NS, annotations = NO_ANNOTATIONS } = options;
  const { describesReads = false, checkBudget = () => {} } = options;
  const operations = listOperations(loaded.columns);
  const failed = listOperations(loaded.columns.refused);
  const all = operations.concat(failed);
  const rules = model === 'kafka' && all.some(isJepsenLogOperation) ? jepsenLog : RULES[model];
  requireValidOperations(all, rules, loaded, options);
  const recorded = { operations, failed, annotations };
  const history = toEventualHistory(loaded, recorded, rules.isUpdate, waitNs);
  const [anomalies, delays] = [
    new AnomalyCollector(EVENTUAL_CATALOG),
    new DelayMeter(describesReads),
  ];
  const outcome = rules.check({ history, anomalies, delays, checkBudget });
  const updates = operations.filter(rules.isUpdate);
  const acknowledged = updates.filter((one) => one.outcome === 'ok').length;
  const undecided = acknowledged === 0 ? 'no update was acknowledged' : outcome.undecided;
  const times = history.hasTimes && outcome.isMeasured ? delays.summarize() : null;
  const caveat =
    (times !== null && undecided !== undefined ? explainLastMiss(delays) : undefined) ??
    outcome.caveat ??
    (times === null ? undefined : explainUnmeasuredNodes(history, outcome.finalReads, rules));
  const [lineOf, failedSet] = [createLineMapper(loaded), new Set(failed)];
  const result = {
    updates: { acknowledged, unknown: updates.length - acknowledged },
    finalReaders: new Set(outcome.finalReads.map(readerOf)).size,
    anomalies: anomalies.list((one) =>
      toReportedOperation(one, lineOf(one.id), failedSet.has(one)),
    ),
    ...(undecided !== undefined && { undecided }),
    ...(caveat !== undefined && { caveat }),
    times,
  };
  return { result, reads: times === null ? undefined : delays.describeReads() };
}

function requireValidOperations(
  operations: readonly Operation[],
  rules: EventualRules,
  loaded: LoadedHistory,
  { name, model }: EventualCheckOptions,
): void {
  for (const operation of operations) {
    const problem = rules.functions.includes(operation.f)
      ? rules.findProblem(operation)
      : `unknown function ${formatValue(operation.f)}`;
    if (problem === undefined) continue;
    throw usageError({
      code: 'GONG-E104',
      what: `${formatLocation(name, loaded, operation.id)}: ${problem}`,
      why: `the operation is not valid for the model ${model}, which has ${rules.functions.join(', ')}`,
      fix: 'correct the operation, or choose another model with --model',
    });
  }
}

/** Without a verdict, an update may not have reached all nodes at all. */
function explainLastMiss({ lastMiss }: DelayMeter): string | undefined {
  return (
    lastMiss &&
    `an update was still missing at the last read on ${readerOf(lastMiss.read)}, after ${formatDuration(lastMiss.lateNs)}`
  );
}

/** Without node names, a new process may belong to a node that other processes have read. */
function explainUnmeasuredNodes(
  { operations, nodes }: EventualHistory,
  finalReads: readonly Operation[],
  { isRead }: EventualRules,
): string | undefined {
  if (finalReads.length === 0) return undefined;
  const [final, unread] = [new Set(finalReads), new Set(nodes)];
  for (const one of operations) {
    if (isRead(one) && one.outcome === 'ok' && !final.has(one)) unread.delete(readerOf(one));
    if (unread.size === 0) return undefined;
  }
  return `${listSome([...unread])} served no read before the wait`;
}
