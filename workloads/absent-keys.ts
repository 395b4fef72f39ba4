/**
 * Tests conditions on absent keys, beside the ordinary operations of a workload. The tests have keys of
 * their own, so the other keys keep their unique values and are never absent after their first write.
 */
import type { Invocation } from '../src/contracts/client.ts';
import {
  ABSENT_TEST_KEYS,
  type AbsentKeyRequest,
  isAbsentTestKey,
} from '../src/contracts/absent-keys.ts';
import type {
  Generator,
  NextOperationRequest,
  WorkloadOptions,
} from '../src/contracts/workload.ts';
import { invokeInstruction } from './generator/base.ts';
import { finalRead, readInvocation } from './register-keys.ts';

/** The tests get one of this many operations. A fast store has soon had enough of them. */
const PERIOD = { early: 10, late: 40 };
const EARLY_KEY_COUNT = 50;

/** One operation, or two that race. */
type Step = readonly [Invocation] | readonly [Invocation, Invocation];

/** Draws no random numbers, and returns the generator itself if the run has no such tests. */
export function addAbsentKeyTests(generator: Generator, options: WorkloadOptions): Generator {
  if (options.absentKeyRequests === undefined) return generator;
  const tests = new AbsentKeyTests(options.absentKeyRequests, options.values);
  return {
    ...generator,
    next(request) {
      const invocation = tests.draw(request);
      return invocation === undefined ? generator.next(request) : invokeInstruction(invocation);
    },
    onCompletion(process, invocation, ...end) {
      if (!isAbsentTestKey(invocation.key)) generator.onCompletion?.(process, invocation, ...end);
    },
    finalReads: () => [...generator.finalReads(), ...tests.listOpenKeys().flatMap(finalRead)],
    takeFinishedKeys: () => [...generator.takeFinishedKeys(), ...tests.takeFinishedKeys()],
  };
}

/** Takes one key at a time through its steps. Ordinary operations separate them, so most do not overlap. */
class AbsentKeyTests {
  readonly #requests: readonly AbsentKeyRequest[];
  readonly #values: number;
  readonly #finished: string[] = [];
  #key: string | undefined;
  #steps: Step[] = [];
  /** The second operation of a race that has begun. */
  #rival: Invocation | undefined;
  #keyCount = 0;
  /** The ordinary operations that must precede the next step. */
  #gap: number = PERIOD.early;
  #hasPairs = false;

  constructor(requests: readonly AbsentKeyRequest[], values: number = Infinity) {
    this.#requests = requests;
    this.#values = values;
  }

  /** Returns undefined if an ordinary operation is due. */
  draw({ pair }: NextOperationRequest): Invocation | undefined {
    this.#hasPairs ||= pair !== undefined;
    const rival = this.#rival;
    this.#rival = undefined;
    if (rival !== undefined) return rival;
    if (this.#requests.length === 0 || --this.#gap > 0) return undefined;
    if (this.#steps.length === 0) this.#beginKey();
    const [step] = this.#steps;
    // In an open loop, only a pair overlaps. In a closed loop, consecutive operations do.
    const needsPair = step?.length === 2 && this.#hasPairs;
    const fits = needsPair ? pair?.isRace === true && !pair.isSecond : pair === undefined;
    if (step === undefined || !fits) return undefined;
    this.#steps.shift();
    const period = this.#keyCount <= EARLY_KEY_COUNT ? PERIOD.early : PERIOD.late;
    this.#gap += step.length * (period - 1) + 1;
    this.#rival = step[1];
    return step[0];
  }

  listOpenKeys(): readonly string[] {
    return this.#key === undefined ? [] : [this.#key];
  }

  takeFinishedKeys(): readonly string[] {
    return this.#finished.splice(0);
  }

  #beginKey(): void {
    this.#finished.push(...this.listOpenKeys());
    const number = this.#keyCount++;
    const { first, count } = ABSENT_TEST_KEYS;
    this.#key = number < count ? `k${first + number}` : undefined;
    if (this.#key !== undefined) this.#steps = this.#listSteps(this.#key, number);
  }

  /** Every key ends with a value, so that its final reads can show a lost write too. */
  #listSteps(key: string, number: number): Step[] {
    const has = (request: AbsentKeyRequest): boolean => this.#requests.includes(request);
    // The values start at 1, because a client may decode null as 0.
    const toValue = (n: number): number => n % this.#values;
    const write = (n: number): Invocation => ({ f: 'write', key, value: toValue(n) });
    const replace = (from: number | null, to: number): Invocation => ({
      f: 'cas',
      key,
      value: [from === null ? null : toValue(from), toValue(to)],
    });
    const remove: Invocation = { f: 'delete', key, value: null };
    const isDeleted = has('delete') && number % 2 === 1;
    const creates = has(isDeleted ? 'recreate' : 'create');
    const steps: Step[] = isDeleted ? [[write(1)], [remove]] : [];
    // If this comparison races with the delete, the key ends absent in either order.
    if (isDeleted && has('expect') && number % 4 === 3) steps[1] = [remove, replace(1, 6)];
    if (has('expect')) steps.push([replace(1, 2)]);
    if (isDeleted) steps.push([readInvocation(key)]);
    steps.push(creates ? [replace(null, 3), replace(null, 4)] : [write(3)]);
    // A store may check the condition only against requests in progress.
    if (creates && number % 4 === 2) steps.push([replace(null, 5)]);
    return [...steps, [readInvocation(key)]];
  }
}
