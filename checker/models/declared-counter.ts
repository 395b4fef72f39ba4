// The rules of `OwnModel.counter`, which `checkModel` and the search both test.
import type { Json, Operation } from '../history/history.ts';
import type { DeclaredCounter, Model } from './model.ts';
import type { ModelRunner } from './model-runner.ts';
import type { Call, Outcome, OwnCounter, OwnModel } from './own-model-contract.ts';
import { formatTruncatedValue } from './register.ts';
import { serializeValue } from './value-text.ts';

/** Whether a value has the form of `OwnModel.counter`. */
export function isOwnCounter(value: unknown): boolean {
  const { of, seenBy } = (value ?? {}) as Partial<Record<keyof OwnCounter<unknown>, unknown>>;
  return typeof of === 'function' && typeof seenBy === 'function';
}

/** Returns the model's counter. Another member of that name is the model's own data. */
export function findOwnCounter<State>(own: OwnModel<State>): OwnCounter<State> | undefined {
  return isOwnCounter(own.counter) ? own.counter : undefined;
}

/** Returns the model for a search whose refutation must not rely on a declared counter. */
export function withoutCounter(model: Model): Model {
  const { counter, ...plain } = model;
  return counter === undefined ? model : plain;
}

/** Describes how a step breaks the declaration, if it does. The text continues the name of the call. */
export function describeCounterBreach(
  before: number,
  after: number,
  seen: number | undefined,
): string | undefined {
  if (after < before) return `lowers the counter from ${before} to ${after}`;
  if (seen === undefined || seen === after) return undefined;
  return `leaves the counter at ${after}, but seenBy returns ${seen}`;
}

/**
 * Like `describeCounterBreach`, for an outcome of a custom model.
 *
 * @param responses - responses that the outcome accepts, besides the one that it lists
 * @throws if the counter's functions throw or return no number
 */
export function findOutcomeBreach<State>(
  counter: OwnCounter<State>,
  state: State,
  call: Call,
  outcome: Outcome<State>,
  responses: readonly Json[],
): string | undefined {
  const [before, after] = [readState(counter, state), readState(counter, outcome.state)];
  const { applied = true } = outcome;
  const listed = findListedResponse(outcome);
  let breach = describeCounterBreach(before, after, undefined);
  for (const output of listed === undefined ? responses : [listed]) {
    if (breach !== undefined) break;
    const seen = readResponse(counter, { ...call, output, applied });
    breach = describeCounterBreach(before, after, seen);
    if (breach !== undefined) breach += ` for the response ${formatTruncatedValue(output)}`;
  }
  return breach;
}

/** Converts the counter of a custom model to the form that the engines use. */
export function toDeclaredCounter<State>(
  counter: OwnCounter<State>,
  runner: ModelRunner<State>,
): DeclaredCounter {
  const { states, isDeterministic } = runner;
  const listPossible = (state: Json): readonly Json[] =>
    isDeterministic ? [state] : (state as readonly Json[]);
  const guard = <T>(operation: Operation, invoke: (call: Call) => T): T =>
    runner.guard(operation, 'counter', invoke);
  return {
    of: (state, operation) =>
      guard(operation, () =>
        listPossible(state).reduce<number>(
          (lowest, one) => Math.min(lowest, readState(counter, states.decode(one))),
          Infinity,
        ),
      ),
    seenBy(operation) {
      const { outcome, output, applied } = operation;
      if (outcome !== 'ok') return undefined;
      return guard(operation, (call) => readResponse(counter, { ...call, output, applied }));
    },
    testStep(state, operation) {
      const tested = { states: [] as Json[], isAccepted: false, isListed: false };
      for (const one of listPossible(state)) {
        const before = states.decode(one);
        for (const { outcome, isMatch } of runner.tryStep(one, operation)) {
          const responses = isMatch && operation.outcome === 'ok' ? [operation.output] : [];
          const breach = guard(operation, (call) =>
            findOutcomeBreach(counter, before, call, outcome, responses),
          );
          if (breach !== undefined) return breach;
          const next = states.encode(outcome.state, before);
          tested.states.push(isDeterministic ? next : [next]);
          tested.isAccepted ||= isMatch;
          tested.isListed ||= findListedResponse(outcome) !== undefined;
        }
      }
      return tested;
    },
  };
}

function findListedResponse({ output }: Outcome<unknown>): Json | undefined {
  return typeof output === 'function' ? undefined : output;
}

function readState<State>(counter: OwnCounter<State>, state: State): number {
  return requireNumber('of', counter.of(state));
}

function readResponse<State>(
  counter: OwnCounter<State>,
  call: Parameters<OwnCounter<State>['seenBy']>[0],
): number | undefined {
  const seen = counter.seenBy(call) ?? undefined;
  return seen === undefined ? undefined : requireNumber('seenBy', seen);
}

function requireNumber(member: string, value: unknown): number {
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  throw new Error(`${member} returns ${serializeValue(value)}, expected a finite number`);
}
