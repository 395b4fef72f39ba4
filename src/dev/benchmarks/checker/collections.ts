import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { SimulatedOperation, InvocationContext, SimulatedObject } from './simulated-object.ts';

/** The element that a queue or a stack skips. It may come back once the skipping take has ended. */
export class LostElement {
  readonly #comesBack: boolean;
  #value: string | undefined;
  #skippedBy: SimulatedOperation | undefined;
  #skippedAt = Infinity;

  constructor(comesBack: boolean = false) {
    this.#comesBack = comesBack;
  }

  get isChosen(): boolean {
    return this.#skippedBy !== undefined;
  }

  choose(value: string, skippedBy: SimulatedOperation): void {
    this.#value = value;
    this.#skippedBy = skippedBy;
  }

  onCallEnded(call: SimulatedOperation, position: number): void {
    if (this.#comesBack && call === this.#skippedBy) this.#skippedAt = position;
  }

  /** Makes the element the result of a take, if it is time. */
  tryReturnTo(take: SimulatedOperation): boolean {
    if (take.invokedAt < this.#skippedAt) return false;
    take.output = this.#value;
    this.#skippedAt = Infinity;
    return true;
  }
}

/** A FIFO queue of unique values. Its planted violation is a lost element. */
export class SimulatedQueue implements SimulatedObject {
  readonly #random: SeededRandomGenerator;
  readonly #elements: { readonly value: number; readonly call: SimulatedOperation }[] = [];
  /** The completion position of each acknowledged enqueue. */
  readonly #returned = new Map<SimulatedOperation, number>();
  #head = 0;
  #next = 1;
  #isPlanting = false;
  readonly #lost: LostElement;

  constructor(random: SeededRandomGenerator, lost: LostElement) {
    this.#lost = lost;
    this.#random = random;
  }

  startCall({ position, isCrashed, isPlanting }: InvocationContext): SimulatedOperation {
    this.#isPlanting ||= isPlanting;
    // The probabilities hold the backlog at about 50 elements.
    const isEnqueue = this.#random.float() < (this.#elements.length - this.#head < 50 ? 0.6 : 0.4);
    const f = isEnqueue ? 'enqueue' : 'dequeue';
    const input = isEnqueue ? String(this.#next++) : 'null';
    return newCall(f, input, position, isCrashed);
  }

  tryTakeEffect(call: SimulatedOperation): boolean {
    if (call.f === 'enqueue') {
      call.output = call.input;
      this.#elements.push({ value: Number(call.input), call });
      return true;
    }
    if (this.#lost.tryReturnTo(call)) return true;
    if (this.#isPlanting) this.#dropOldestElement(call);
    const element = this.#elements[this.#head];
    if (element !== undefined) this.#head++;
    call.output = element === undefined ? 'null' : String(element.value);
    if (element !== undefined) this.#returned.delete(element.call);
    return true;
  }

  onCallEnded(call: SimulatedOperation, position: number): void {
    this.#lost.onCallEnded(call, position);
    if (call.f === 'enqueue' && !call.isCrashed) this.#returned.set(call, position);
  }

  /** Drops the oldest element, if the next one was certainly enqueued after it. */
  #dropOldestElement(dequeue: SimulatedOperation): void {
    const [first, second] = [this.#elements[this.#head], this.#elements[this.#head + 1]];
    if (this.#lost.isChosen || first === undefined || second === undefined) return;
    const returned = this.#returned.get(first.call);
    if (returned === undefined || returned >= second.call.invokedAt) return;
    this.#lost.choose(first.call.input, dequeue);
    this.#head++;
  }
}

/** A stack of unique values. Its planted violation is a lost element. */
export class SimulatedStack implements SimulatedObject {
  readonly #random: SeededRandomGenerator;
  /** The pushes of the elements, from the bottom to the top. */
  readonly #pushes: SimulatedOperation[] = [];
  /** The completion position of each acknowledged push. */
  readonly #returned = new WeakMap<SimulatedOperation, number>();
  #next = 1;
  #isPlanting = false;
  readonly #lost: LostElement;

  constructor(random: SeededRandomGenerator, lost: LostElement) {
    this.#lost = lost;
    this.#random = random;
  }

  startCall({ position, isCrashed, isPlanting }: InvocationContext): SimulatedOperation {
    this.#isPlanting ||= isPlanting;
    // The probabilities hold the depth at about 50 elements.
    return this.#random.float() < (this.#pushes.length < 50 ? 0.6 : 0.4)
      ? newCall('push', String(this.#next++), position, isCrashed)
      : newCall('pop', 'null', position, isCrashed);
  }

  tryTakeEffect(call: SimulatedOperation): boolean {
    if (call.f === 'push') {
      call.output = call.input;
      this.#pushes.push(call);
      return true;
    }
    if (this.#lost.tryReturnTo(call)) return true;
    if (this.#isPlanting && !this.#lost.isChosen) this.#dropTopElement(call);
    call.output = this.#pushes.pop()?.input ?? 'null';
    return true;
  }

  onCallEnded(call: SimulatedOperation, position: number): void {
    this.#lost.onCallEnded(call, position);
    if (call.f === 'push' && !call.isCrashed) this.#returned.set(call, position);
  }

  /** Drops the top element, if it was certainly pushed after the next one and before the pop. */
  #dropTopElement(pop: SimulatedOperation): void {
    const [top, next] = [this.#pushes.at(-1), this.#pushes.at(-2)];
    if (top === undefined || next === undefined) return;
    const precedes = (a: SimulatedOperation, b: SimulatedOperation): boolean =>
      (this.#returned.get(a) ?? Infinity) < b.invokedAt;
    if (!precedes(next, top) || !precedes(top, pop)) return;
    this.#lost.choose(top.input, pop);
    this.#pushes.pop();
  }
}

/** A grow-only set. Its planted violation is an add that a later read misses. */
export class SimulatedSet implements SimulatedObject {
  readonly #random: SeededRandomGenerator;
  readonly #readShare: number;
  readonly #elements: number[] = [];
  #next = 1;
  #acknowledged: { readonly value: number; readonly returnedAt: number } | undefined;
  #isPlanting = false;
  #isPlanted = false;

  constructor(random: SeededRandomGenerator, readShare: number) {
    this.#random = random;
    this.#readShare = readShare;
  }

  startCall({ position, isCrashed, isPlanting }: InvocationContext): SimulatedOperation {
    this.#isPlanting ||= isPlanting;
    const mustRead = this.#isPlanting && !this.#isPlanted && !isCrashed;
    const isRead = mustRead || this.#random.float() < this.#readShare;
    return isRead
      ? newCall('read', 'null', position, isCrashed)
      : newCall('add', String(this.#next++), position, isCrashed);
  }

  tryTakeEffect(call: SimulatedOperation): boolean {
    if (call.f === 'add') {
      call.output = call.input;
      this.#elements.push(Number(call.input));
      return true;
    }
    const missed = this.#pickAddToOmit(call);
    const seen = missed === undefined ? this.#elements : this.#elements.filter((e) => e !== missed);
    call.output = `[${seen.join(',')}]`;
    return true;
  }

  onCallEnded(call: SimulatedOperation, position: number): void {
    if (call.f === 'add' && !call.isCrashed) {
      this.#acknowledged = { value: Number(call.input), returnedAt: position };
    }
  }

  #pickAddToOmit(call: SimulatedOperation): number | undefined {
    const add = this.#acknowledged;
    if (!this.#isPlanting || this.#isPlanted || call.isCrashed || add === undefined) {
      return undefined;
    }
    if (add.returnedAt >= call.invokedAt) return undefined;
    this.#isPlanted = true;
    return add.value;
  }
}

/** A mutex. Its planted violation is two holders at the same time. */
export class SimulatedLock implements SimulatedObject {
  #holder: number | undefined;
  readonly #clientOf = new Map<SimulatedOperation, number>();
  /** Whether the holder's `acquire` has completed and its `release` is not yet invoked. */
  #isHeldForCertain = false;
  #isPlanting = false;
  #planted: SimulatedOperation | undefined;
  #isPlanted = false;
  readonly #holding = new Set<number>();

  startCall({
    client,
    position,
    isCrashed,
    isPlanting,
  }: InvocationContext): SimulatedOperation | undefined {
    this.#isPlanting ||= isPlanting;
    const isHolding = this.#holding.has(client);
    const waitsForPlant = this.#isPlanting && !this.#isPlanted;
    // The holder does not release the lock until the violation is planted.
    if (isHolding && waitsForPlant) return undefined;
    if (isHolding) this.#isHeldForCertain = false;
    const call = newCall(isHolding ? 'release' : 'acquire', 'null', position, isCrashed);
    this.#clientOf.set(call, client);
    return call;
  }

  tryTakeEffect(call: SimulatedOperation): boolean {
    const client = this.#clientOf.get(call);
    if (call.f === 'release') this.#holder = undefined;
    else if (this.#holder === undefined) this.#holder = client;
    else {
      const mayPlant = this.#isPlanting && !this.#isPlanted && this.#planted === undefined;
      if (!mayPlant || !this.#isHeldForCertain || call.isCrashed) return false;
      this.#planted = call;
    }
    call.output = 'null';
    return true;
  }

  onCallEnded(call: SimulatedOperation): void {
    const client = this.#clientOf.get(call);
    this.#clientOf.delete(call);
    if (client === undefined) return;
    if (call === this.#planted) {
      this.#isPlanted = true;
      return;
    }
    if (call.f === 'release') this.#holding.delete(client);
    else if (this.#holder === client) {
      this.#holding.add(client);
      this.#isHeldForCertain = true;
    }
  }
}

export function newCall(
  f: string,
  input: string,
  invokedAt: number,
  isCrashed: boolean,
): SimulatedOperation {
  return {
    f,
    input,
    invokedAt,
    isCrashed,
    output: undefined,
    isFailed: false,
    isObservation: false,
  };
}
