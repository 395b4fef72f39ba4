/** The logs of the Kafka tests of Jepsen and Maelstrom, whose consumers keep their own positions. */
import type { Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty } from '../../../checker/internal.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { type Annotation, formatKey } from './annotations.ts';
import { Consumer } from './consumer.ts';
import { findFinalPhase, readerOf, toReadAttempt } from './history.ts';
import { hasStep, listPollResults, type LogStep, parseSteps } from './jepsen-steps.ts';
import { checkLogs, createKeyHistory, type KeyHistory } from './log.ts';
import {
  type CheckContext,
  type CheckOutcome,
  type EventualRules,
  OPERATIONS_PER_BUDGET_CHECK,
} from './rules.ts';
import { checkUncommittedReads, findCommitted, type Transaction } from './transactions.ts';

const STEP_FUNCTIONS = ['send', 'poll', 'txn'];
const ASSIGNMENT_FUNCTIONS = ['assign', 'subscribe'];

const hasSteps = ({ f }: Operation): boolean => STEP_FUNCTIONS.includes(f);
const isAssignment = ({ f }: Operation): boolean => ASSIGNMENT_FUNCTIONS.includes(f);
const isUpdate = (one: Operation): boolean => hasSteps(one) && hasStep(one.input, 'send');

/** Whether an operation has a form that only Jepsen and Maelstrom record. */
export function isJepsenLogOperation(operation: Operation): boolean {
  const { f, key, input } = operation;
  const isList = key === undefined && Array.isArray(input);
  return (hasSteps(operation) && isList) || isAssignment(operation) || f === 'crash';
}

export const jepsenLog: EventualRules = {
  functions: [...STEP_FUNCTIONS, ...ASSIGNMENT_FUNCTIONS, 'crash', 'debug-topic-partitions'],
  isRead: (one) => hasSteps(one) && hasStep(one.input, 'poll'),
  isUpdate,
  findProblem(operation) {
    const { f, input, output, outcome } = operation;
    if (isAssignment(operation) && input !== null && !Array.isArray(input))
      return `${f} must have a list of keys`;
    if (!hasSteps(operation)) return undefined;
    if (parseSteps(input, input) === undefined)
      return `${f} must have a list of the steps [:send KEY MESSAGE] and [:poll]`;
    return outcome === 'ok' && parseSteps(input, output) === undefined
      ? `${f} must complete with the steps of its invocation, as [:send KEY [OFFSET MESSAGE]] and [:poll {KEY [[OFFSET MESSAGE]]}]`
      : undefined;
  },
  check,
};

function check(context: CheckContext): CheckOutcome {
  const { history, checkBudget } = context;
  const { operations, annotations } = history;
  const failed = new Set(history.failed);
  const all = [...operations, ...failed]
    .toSorted((a, b) => a.id - b.id)
    .map((operation, i): Transaction => {
      if (i % OPERATIONS_PER_BUDGET_CHECK === 0) checkBudget();
      const outcome = failed.has(operation) ? 'fail' : operation.outcome;
      return { operation, outcome, steps: listSteps(operation, annotations.at(operation.id)) };
    });
  const committed = findCommitted(all);
  checkUncommittedReads(all, context);
  const keys = new Map<string, KeyHistory>();
  const findKey = (key: string): KeyHistory => getOrCreate(keys, key, createKeyHistory);
  const consumers = new Map<number, Consumer>();
  const createConsumer = (): Consumer => new Consumer((key, poll) => findKey(key).polls.push(poll));
  const polls: Operation[] = [];
  for (const [i, transaction] of all.entries()) {
    if (i % OPERATIONS_PER_BUDGET_CHECK === 0) checkBudget();
    const { operation, outcome, steps } = transaction;
    for (const step of steps) {
      if (step.type !== 'send') continue;
      const isStored =
        outcome === 'ok' || (committed.has(transaction) && step.offset !== undefined);
      const { key, message } = step;
      const offset = isStored ? step.offset : undefined;
      findKey(key).sends.push({ operation, message, offset, outcome: isStored ? 'ok' : outcome });
    }
    const consumer = getOrCreate(consumers, operation.process, createConsumer);
    if (replay(transaction, consumer, context)) polls.push(operation);
  }
  for (const consumer of consumers.values()) consumer.close();
  // The tests replace a client whose poll fails, so only the successful polls define the readers.
  const seeks = operations.filter((one) => annotations.at(one.id)?.seeksToStart === true);
  const sends = operations.filter(isUpdate);
  const toAttempt = (one: Operation) => toReadAttempt(one, annotations);
  const { startNs } = findFinalPhase(history, sends, [...seeks, ...polls].map(toAttempt));
  const phase = findFinalPhase({ ...history, waitedNs: startNs }, sends, polls.map(toAttempt));
  const crashed = operations.filter(
    ({ outcome, node }) => outcome === 'info' && node === undefined,
  );
  return checkLogs({ keys, polls, phase, retired: new Set(crashed.map(readerOf)) }, context);
}

function listSteps(operation: Operation, annotation: Annotation | undefined): readonly LogStep[] {
  const { input, output, outcome } = operation;
  const completed = outcome === 'ok' ? output : (annotation?.partialResult ?? null);
  return (hasSteps(operation) && (parseSteps(input, completed) ?? parseSteps(input, input))) || [];
}

/** Applies an operation to its consumer. Returns whether it polled some keys successfully. */
function replay(
  { operation, outcome, steps }: Transaction,
  consumer: Consumer,
  { history: { annotations } }: CheckContext,
): boolean {
  const { seeksToStart = false, rebalancedKeys = [] } = annotations.at(operation.id) ?? {};
  if (isAssignment(operation) && outcome === 'ok') {
    const keys = asArrayOrEmpty(operation.input).map(formatKey);
    consumer.assign(
      keys,
      operation.f === 'subscribe' ? 'subscribe' : seeksToStart ? 'seek' : 'keep',
    );
  }
  const results = listPollResults(steps);
  // A group may move a key to another consumer at any time, but only a transaction logs that.
  const isUnlogged = (i: number): boolean => i === 0 || !annotations.hasFlags;
  for (const [i, result] of results.entries()) {
    if (consumer.isSubscribed && isUnlogged(i)) consumer.forgetPositions();
    consumer.poll(operation, result, rebalancedKeys);
  }
  // The client may have advanced before it failed, or returned to its committed offsets.
  if (outcome !== 'ok' && (results.length > 0 || isAssignment(operation)))
    consumer.forgetPositions();
  return outcome === 'ok' && results.length > 0 && consumer.hasKeys;
}
