/** Translates between the steps of a history, which has only reads by key, and those of a client. */
import type { Json } from '../../checker/index.ts';
import { isRangeReadStep } from '../../checker/internal.ts';
import type { Client, Completion } from '../contracts/client.ts';
import { toDamagedText } from '../contracts/damaged-results.ts';
import type { ConsistencyPromise, Target } from '../contracts/target.ts';
import {
  OPTIONAL_STEPS,
  RANGE_KEYS_MAX,
  type RangeBounds,
  type RangeRow,
  STEP_SHARE_SETTINGS,
  type WaitingTransaction,
} from '../contracts/transaction-steps.ts';
import type { WorkloadOptions } from '../contracts/workload.ts';
import { MILLISECOND } from '../lib/duration.ts';
import { usageError } from '../lib/failure-message.ts';
import { isMultiKeyTransaction } from './key-prefix.ts';
import { belongsInRange } from './range-keys.ts';

type Step = readonly Json[];

/** A step for the client, with the steps of the history that it performs. */
type SentStep =
  | { readonly type: 'plain'; readonly step: Step }
  | { readonly type: 'wait'; readonly ms: number }
  | { readonly type: 'range'; readonly reads: Step[]; bounds: RangeBounds };

/** @throws UserError (`usage`, GONG-E147) if the settings ask for a step that the target lacks */
export function requireDeclaredSteps(
  target: Pick<Target, 'name'>,
  { steps = [] }: ConsistencyPromise,
  { settings = {} }: Pick<WorkloadOptions, 'settings'>,
): void {
  for (const step of OPTIONAL_STEPS) {
    const { name } = STEP_SHARE_SETTINGS[step];
    if ((settings[name] ?? 0) === 0 || steps.includes(step)) continue;
    throw usageError({
      code: 'GONG-E147',
      what: `${target.name} does not support workload.${name}`,
      why: `the target does not declare the transaction step "${step}"`,
      fix: `remove the setting, or implement the step and list it in steps (docs/reference/transactions.md)`,
    });
  }
}

/** Wraps a target so that its clients receive range reads and waits as steps of their own. */
export function withOptionalSteps(target: Target): Target {
  return {
    ...target,
    connect(url, options, nodeUrls): Client {
      const client = target.connect(url, options, nodeUrls);
      const isList = options.model === 'list-append';
      if (!isList && options.model !== 'rw-transactions') return client;
      return {
        invoke(invocation: WaitingTransaction, deadlineNs) {
          if (!hasOptionalSteps(invocation)) return client.invoke(invocation, deadlineNs);
          const sent = listSentSteps(invocation, deadlineNs);
          return client
            .invoke({ f: invocation.f, value: sent.map(formatStep) }, deadlineNs)
            .then((completion) => toRecordedCompletion(completion, sent, isList));
        },
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
      };
    },
  };
}

function stepsOf(value: Json): readonly Step[] {
  return Array.isArray(value) ? (value as readonly Step[]) : [];
}

function keyOf([, key]: Step): string {
  return typeof key === 'string' ? key : '';
}

function hasOptionalSteps(invocation: WaitingTransaction): boolean {
  if (!isMultiKeyTransaction(invocation)) return false;
  return invocation.wait !== undefined || stepsOf(invocation.value).some(isRangeReadStep);
}

function listSentSteps({ value, wait }: WaitingTransaction, deadlineNs: number): SentStep[] {
  const sent: SentStep[] = [];
  for (const [i, step] of stepsOf(value).entries()) {
    const [last, key] = [sent.at(-1), keyOf(step)];
    if (!isRangeReadStep(step)) sent.push({ type: 'plain', step });
    else if (
      last?.type === 'range' &&
      last.bounds[1] === key &&
      last.reads.length < RANGE_KEYS_MAX
    ) {
      last.reads.push(step);
      last.bounds = [last.bounds[0], keyAfter(key)];
    } else sent.push({ type: 'range', reads: [step], bounds: [key, keyAfter(key)] });
    // The other half of the timeout remains for the store.
    if (wait?.afterSteps === i + 1)
      sent.push({ type: 'wait', ms: Math.min(wait.ms, Math.floor(deadlineNs / MILLISECOND / 2)) });
  }
  return sent;
}

function keyAfter(key: string): string {
  return key.replace(/\d+$/, (digits) => String(Number(digits) + 1));
}

function formatStep(sent: SentStep): Step {
  if (sent.type === 'plain') return sent.step;
  return sent.type === 'wait' ? ['wait', null, sent.ms] : ['range', sent.bounds, null];
}

function toRecordedCompletion(
  completion: Completion,
  sent: readonly SentStep[],
  isList: boolean,
): Completion {
  if (completion.type !== 'ok') return completion;
  const results = stepsOf(completion.value);
  const value = sent.flatMap((one, i): readonly Step[] => {
    const result = results[i] ?? [];
    if (one.type !== 'range') return one.type === 'plain' ? [result] : [];
    const values = valuesByKey(result[2] as readonly RangeRow[], one.bounds, isList);
    return one.reads.map((read) => read.with(2, values.get(keyOf(read)) ?? (isList ? [] : null)));
  });
  return { ...completion, value };
}

/** A repeated row, and one that the range does not cover, become a value that no transaction has written. */
function valuesByKey(
  rows: readonly RangeRow[],
  [from, to]: RangeBounds,
  isList: boolean,
): ReadonlyMap<string, Json> {
  const values = new Map<string, Json>();
  const damaged = new Map<string, Json>();
  const damage = (key: string, text: string): void =>
    void damaged.set(key, isList ? [toDamagedText(text)] : toDamagedText(text));
  for (const [key, value] of rows) {
    if (!belongsInRange(key, [from, to])) damage(from, `the unexpected row ${key}`);
    else if (values.has(key)) damage(key, 'a second row');
    values.set(key, value);
  }
  return new Map([...values, ...damaged]);
}
