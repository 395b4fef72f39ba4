import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { HistoryOptions, InvocationContext, SimulatedObject } from './simulated-object.ts';
import { SimulatedRegister, type RegisterCall } from './register.ts';

/** Returns a register that plants the kind of violation in the options. */
export function createRegister(
  options: HistoryOptions,
  random: SeededRandomGenerator,
): SimulatedObject {
  if (options.violation === 'alternating reads') return new SplitRegister(options, random);
  if (options.violation === 'lost write') return new ForgetfulRegister(options, random);
  return new SimulatedRegister(options, random);
}

/** The value that the planted reads return too often, and the value that precedes each of them. */
const OBSERVED_VALUE = 1;
const OTHER_VALUE = 2;

/** A register whose reads alternate between two values, as under a split brain. */
class SplitRegister extends SimulatedRegister {
  /** The pending and crashed operations that may write the observed value. */
  #writers = 0;
  #phase: 'before' | 'due' | 'done' = 'before';

  override startCall(context: InvocationContext): RegisterCall {
    if (context.isPlanting && this.#phase === 'before') this.#phase = 'due';
    const call = super.startCall({ ...context, isPlanting: false });
    if (call.produces === OBSERVED_VALUE) this.#writers++;
    return call;
  }

  override onCallEnded(call: RegisterCall, position: number): void {
    if (call.produces === OBSERVED_VALUE && !call.isCrashed) this.#writers--;
    super.onCallEnded(call, position);
  }

  /** The state changes to the observed value once more often than its writers can explain. */
  takeReadBurst(): readonly string[] {
    if (this.#phase !== 'due') return [];
    this.#phase = 'done';
    const pair = [String(OTHER_VALUE), String(OBSERVED_VALUE)];
    return Array.from({ length: this.#writers + 1 }, () => pair).flat();
  }
}

/**
 * A register that loses one acknowledged write. No other write may explain the old value, so clients
 * only read around the lost write, and no write of that value ever crashes.
 */
class ForgetfulRegister extends SimulatedRegister {
  /** The remaining planted operations. Each starts when no mutation and no other of them is pending. */
  readonly #script: Pick<RegisterCall, 'produces' | 'planted'>[] = [
    { produces: OBSERVED_VALUE, planted: undefined },
    { produces: OTHER_VALUE, planted: undefined },
    { produces: 0, planted: OBSERVED_VALUE },
  ];
  readonly #pending = new Set<RegisterCall>();
  #scripted: RegisterCall | undefined;

  override startCall(context: InvocationContext): RegisterCall {
    const drawn = super.startCall({ ...context, isPlanting: false });
    const [next] = context.isPlanting ? this.#script : [];
    const isWithheld = next !== undefined || (drawn.isCrashed && drawn.produces === OBSERVED_VALUE);
    let call = isWithheld ? withEffect(drawn, { produces: 0, planted: undefined }) : drawn;
    if (next !== undefined && this.#pending.size === 0 && !drawn.isCrashed) {
      call = withEffect(drawn, next);
      this.#scripted = call;
    }
    if (call === this.#scripted || (call.produces !== 0 && !call.isCrashed))
      this.#pending.add(call);
    return call;
  }

  override tryTakeEffect(call: RegisterCall): boolean {
    if (call !== this.#scripted || call.produces !== OTHER_VALUE) return super.tryTakeEffect(call);
    call.output = call.input;
    return true;
  }

  override onCallEnded(call: RegisterCall): void {
    this.#pending.delete(call);
    if (call === this.#scripted) this.#script.shift();
  }
}

/** Turns an operation into a write of the value, or into a read if the value is 0. */
function withEffect(
  call: RegisterCall,
  effect: Pick<RegisterCall, 'produces' | 'planted'>,
): RegisterCall {
  const { produces } = effect;
  const request =
    produces === 0 ? { f: 'read', input: 'null' } : { f: 'write', input: `${produces}` };
  return { ...call, ...effect, ...request };
}
