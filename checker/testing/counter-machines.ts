// Random state machines with a counter, and right or wrong declarations of it.
import type { OwnModel } from '../models/own-model-contract.ts';
import { mulberry32 } from './generate.ts';
import { drawMachine, type RandomMachine } from './random-models.ts';

/** The ways in which a declaration can be wrong. */
export const COUNTER_MISTAKES = [
  'reset',
  'wrap-around',
  'error-code',
  'value-before',
  'other-number',
  'throws',
] as const;
export type CounterMistake = (typeof COUNTER_MISTAKES)[number];

/** A state or response is `counter * RADIX + rest`, where `rest` is that of `drawMachine`. */
export const RADIX = 8;
const WRAPS_AT = 4;

/** Adds a counter to a random machine. A mistake may affect only a few of its steps. */
export function drawCounterMachine(seed: number, mistake?: CounterMistake): RandomMachine {
  const machine = drawMachine(seed);
  return {
    ...machine,
    transitions(state, f, input) {
      const [before, at] = [Math.floor(state / RADIX), state % RADIX];
      const random = mulberry32(
        seed ^ Math.imul(64 * at + 2 * f.charCodeAt(0) + Number(input), 0x9e3779b1),
      );
      return machine.transitions(at, f, input).map(({ state: rest, output }) => {
        const isRare = random() < 0.2;
        let after = before + (f === 'read' ? 0 : Math.floor(3 * random()));
        if (mistake === 'reset' && isRare && f !== 'read') after = 0;
        if (mistake === 'wrap-around') after %= WRAPS_AT;
        let shown = after;
        if (mistake === 'error-code' && isRare) shown = 0;
        if (mistake === 'value-before' && isRare) shown = before;
        const response = output === undefined ? {} : { output: shown * RADIX + output };
        return { state: after * RADIX + rest, ...response };
      });
    },
  };
}

/** Declares the counter of a model of `drawCounterMachine`. */
export function declareCounter<State>(
  model: OwnModel<State>,
  toNumber: (state: State) => number,
  mistake?: CounterMistake,
): OwnModel<State> {
  const read = (value: number): number => {
    if (mistake === 'throws' && value % RADIX === 1) throw new Error('no counter');
    return mistake === 'other-number' ? value % RADIX : Math.floor(value / RADIX);
  };
  return {
    ...model,
    counter: {
      of: (state) => read(toNumber(state)),
      seenBy: ({ f, output }) => (f === 'change' ? undefined : read(Number(output))),
    },
  };
}
