import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { newCall } from './collections.ts';
import type { InvocationContext, SimulatedObject, SimulatedOperation } from './simulated-object.ts';

/**
 * A store with `put`, `get` and `delete` on random keys. Every `put` has a unique value. Its planted
 * violation is a `get` of a value that no operation wrote.
 */
export class SimulatedKeyValueStore implements SimulatedObject {
  readonly #random: SeededRandomGenerator;
  readonly #keys: number;
  readonly #values = new Map<string | undefined, string>();
  #next = 1;
  #planted: SimulatedOperation | undefined;

  constructor(random: SeededRandomGenerator, keys: number) {
    this.#random = random;
    this.#keys = keys;
  }

  startCall({ position, isCrashed, isPlanting }: InvocationContext): SimulatedOperation {
    const key = `k${this.#random.integer(1, this.#keys)}`;
    const drawn = this.#random.float();
    const f = drawn < 0.4 ? 'get' : drawn < 0.8 ? 'put' : 'delete';
    const input = f === 'put' ? String(this.#next++) : 'null';
    const call = { ...newCall(f, input, position, isCrashed), key };
    if (isPlanting && f === 'get' && !isCrashed) this.#planted ??= call;
    return call;
  }

  tryTakeEffect(call: SimulatedOperation): boolean {
    if (call.f === 'get') {
      call.output = call === this.#planted ? '0' : (this.#values.get(call.key) ?? 'null');
    } else {
      // A `delete` has the input `null`, which is what a `get` of an absent key returns.
      this.#values.set(call.key, call.input);
      call.output = call.input;
    }
    return true;
  }

  onCallEnded(): void {}
}
