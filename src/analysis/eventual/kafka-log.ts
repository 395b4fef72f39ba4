/** The logs of Gong's workload `kafka`, in which each operation is one request to a node. */
import type { Operation } from '../../../checker/index.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { isOffset, isOffsetMap, isPollResult, type PollResult } from '../../lib/log-records.ts';
import { findFinalPhase, type ReadAttempt, toReadAttempt } from './history.ts';
import { checkLogs, createKeyHistory, type KeyHistory } from './log.ts';
import {
  type CheckContext,
  type CheckOutcome,
  type EventualRules,
  OPERATIONS_PER_BUDGET_CHECK,
} from './rules.ts';

const isSend = ({ f }: Operation): boolean => f === 'send';
const isPoll = ({ f }: Operation): boolean => f === 'poll';

export const kafkaLog: EventualRules = {
  functions: ['poll', 'send', 'commit_offsets', 'list_committed_offsets'],
  isRead: isPoll,
  isUpdate: isSend,
  findProblem({ f, key, outcome, input, output }) {
    if (f === 'send' && (key === undefined || (outcome === 'ok' && !isOffset(output))))
      return 'send must have a key, and return an offset';
    if (f === 'poll' && (!isOffsetMap(input) || (outcome === 'ok' && !isPollResult(output))))
      return 'poll must map keys to offsets, and return lists of [offset, message] by key';
    return undefined;
  },
  check,
};

function check(context: CheckContext): CheckOutcome {
  const { history, checkBudget } = context;
  const { operations, failed, annotations } = history;
  const keys = new Map<string, KeyHistory>();
  const addSend = (operation: Operation, outcome: 'ok' | 'info' | 'fail'): void => {
    const { key = '', input: message, output } = operation;
    const offset = outcome === 'ok' ? Number(output) : undefined;
    getOrCreate(keys, key, createKeyHistory).sends.push({ operation, message, offset, outcome });
  };
  const [sends, polls, attempts]: [Operation[], Operation[], ReadAttempt[]] = [[], [], []];
  const addAttempt = (poll: Operation): void =>
    void attempts.push(toReadAttempt(poll, annotations));
  for (const operation of operations) {
    if (isSend(operation)) {
      sends.push(operation);
      addSend(operation, operation.outcome);
    } else if (isPoll(operation)) {
      addAttempt(operation);
      if (operation.outcome === 'ok') polls.push(operation);
    }
  }
  polls.forEach((poll, i) => {
    if (i % OPERATIONS_PER_BUDGET_CHECK === 0) checkBudget();
    addPoll(keys, poll);
  });
  for (const send of failed.filter(isSend)) addSend(send, 'fail');
  for (const poll of failed.filter(isPoll)) addAttempt(poll);
  const phase = findFinalPhase(history, sends, attempts);
  return checkLogs({ keys, polls, phase, retired: new Set() }, context);
}

/** Adds a poll to each key that it requested or returned. */
function addPoll(keys: Map<string, KeyHistory>, operation: Operation): void {
  const offsets = operation.input as Readonly<Record<string, number>>;
  const result = operation.output as PollResult;
  let isEmpty = true;
  for (const key in result) isEmpty &&= result[key]?.length === 0;
  const add = (key: string, from: number | undefined): void => {
    const records = (Object.hasOwn(result, key) && result[key]) || [];
    getOrCreate(keys, key, createKeyHistory).polls.push({ operation, from, records, isEmpty });
  };
  for (const key in offsets) add(key, offsets[key]);
  for (const key in result) if (!Object.hasOwn(offsets, key)) add(key, undefined);
}
