import type { Json, Operation } from '../../history/history.ts';
import type { Table } from '../../history/table.ts';
import { REJECTED } from '../../models/model.ts';
import { mixHash } from '../../models/state-digest.ts';
import type { LegalOrder } from '../decision.ts';
import type { CounterAudit } from './audit.ts';

/** The walks start from this many states at the end of the legal order, and as many before. */
const START_STATES = 32;
/** A walk also reorders this many operations of the legal order, on each side of its start. */
const NEIGHBOURS = 8;
const WALKS_MAX = 256;
const WALK_STEPS_MAX = 20_000;

/** The state before the operation at a position of the legal order. */
interface Start {
  readonly at: number;
  readonly state: Json;
}

/**
 * Looks for a step that breaks the declaration, where such a step could give the history a legal
 * order. The audit records such a step.
 *
 * 1. It replays the legal order, and tries the accused operation in each state.
 * 2. From some of these states, it tries each operation of unknown outcome alone. It then walks
 *    through all of them, the accused operation and those nearby in a shuffled order, and tries the
 *    accused one after each step. This finds a reset that timed out, and a number that wraps around.
 */
export class DeclarationProbe {
  readonly #audit: CounterAudit;
  readonly #legal: LegalOrder;
  readonly #accused: Operation;
  readonly #unknown: Operation[] = [];
  #draws = 0;
  /** Whether some state allows the response of the accused operation. */
  isAccepted = false;
  /** Whether the model has listed any response for it, so that `seenBy` could be tested. */
  isListed = false;

  /** @param prefix - the history up to the completion of `accused` */
  constructor(audit: CounterAudit, prefix: Table, legal: LegalOrder, accused: Operation) {
    this.#audit = audit;
    this.#legal = legal;
    this.#accused = accused;
    for (let row = 0; row < prefix.size; row++)
      if (!prefix.isCompleted(row)) this.#unknown.push(prefix.operation(row));
  }

  /** Yields the work of each step, and returns whether the declaration held. */
  *run(): Generator<number, boolean> {
    const lastSeenAt = this.#findLastSeen();
    const starts = yield* this.#replay(lastSeenAt);
    if (starts === undefined) return false;
    for (let walk = 0; walk < WALKS_MAX && this.#draws < WALK_STEPS_MAX; walk++) {
      const start = starts[walk % starts.length] as Start;
      if (walk < starts.length)
        for (const operation of this.#unknown) yield* this.#advance(start.state, operation);
      yield* this.#walk(start, start.at >= lastSeenAt);
    }
    return this.#audit.problem === undefined;
  }

  /** Returns the position after the last response that shows the counter before the accused call. */
  #findLastSeen(): number {
    for (let at = this.#legal.rows.length; at > 0; at--) {
      const placed = this.#placedAt(at - 1);
      if (placed.return < this.#accused.invoke && this.#audit.seenBy(placed) !== undefined)
        return at;
    }
    return 0;
  }

  /** Returns the starts of the walks, the most promising first, or undefined if a step is illegal. */
  *#replay(lastSeenAt: number): Generator<number, readonly Start[] | undefined> {
    const { model } = this.#audit;
    const { length } = this.#legal.rows;
    const stride = Math.ceil(length / START_STATES);
    const [first, others]: [Start[], Start[]] = [[], []];
    for (let at = 0, state = model.initial; ; at++) {
      if (at === lastSeenAt) first.push({ at, state });
      else if (length - at < START_STATES || at % stride === 0) others.push({ at, state });
      yield* this.#test(state, this.#accused);
      if (at === length) return [...first, ...others.reverse()];
      const placed = this.#placedAt(at);
      yield* this.#test(state, placed);
      const next = model.step(state, placed);
      if (next === REJECTED) return undefined;
      state = next;
    }
  }

  /** @param isUnobserved - whether no later response would show a fall. The walk then runs to the end. */
  *#walk(start: Start, isUnobserved: boolean): Generator<number, void> {
    const { length } = this.#legal.rows;
    const left = [...this.#unknown, this.#accused];
    const end = Math.min(length, start.at + NEIGHBOURS);
    for (let at = Math.max(0, start.at - NEIGHBOURS); at < end; at++) left.push(this.#placedAt(at));
    let { state } = start;
    while (left.length > 0) {
      const [operation] = left.splice(this.#drawBelow(left.length), 1) as [Operation];
      state = yield* this.#advance(state, operation);
    }
    if (!isUnobserved) return;
    for (let at = end; at < length; at++) state = yield* this.#advance(state, this.#placedAt(at));
  }

  /** Takes any outcome of an operation, whatever its response, and then tries the accused one. */
  *#advance(state: Json, operation: Operation): Generator<number, Json> {
    const successors = yield* this.#test(state, operation);
    if (successors.length === 0) return state;
    const next = successors[this.#drawBelow(successors.length)] as Json;
    yield* this.#test(next, this.#accused);
    return next;
  }

  *#test(state: Json, operation: Operation): Generator<number, readonly Json[]> {
    const { states, isAccepted, isListed } = this.#audit.testStep(state, operation);
    if (operation === this.#accused) {
      this.isAccepted ||= isAccepted;
      this.isListed ||= isListed;
    }
    yield 1 + states.length;
    return states;
  }

  #placedAt(at: number): Operation {
    return this.#legal.table.operation(this.#legal.rows[at] as number);
  }

  #drawBelow(end: number): number {
    return (mixHash(mixHash(1, ++this.#draws), end) >>> 0) % end;
  }
}
