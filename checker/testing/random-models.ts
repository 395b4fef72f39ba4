// Random state machines as custom models, with their histories and an oracle.
import type { HistoryEvent, Operation } from '../history/history.ts';
import { pair } from '../index.ts';
import type { OwnModel } from '../models/own-model-contract.ts';
import { mulberry32, pickRandom, tryPickRandom } from './generate.ts';

interface Transition {
  readonly state: number;
  readonly output?: number;
}

export interface RandomMachine {
  readonly isNondeterministic: boolean;
  readonly declaresReads: boolean;
  transitions(state: number, f: string, input: unknown): readonly Transition[];
}

const FUNCTIONS = ['read', 'change', 'update'];
const [INPUTS, OUTPUTS] = [2, 3];

/** Odd seeds give nondeterministic machines. Some calls block, and `change` accepts any result. */
export function drawMachine(seed: number): RandomMachine {
  const random = mulberry32(seed);
  const below = (end: number): number => Math.floor(random() * end);
  const [states, isNondeterministic] = [2 + below(5), seed % 2 === 1];
  const table = new Map<string, readonly Transition[]>();
  for (let state = 0; state < states; state++) {
    for (const f of FUNCTIONS) {
      for (let input = 0; input < INPUTS; input++) {
        const length = random() < 0.1 ? 0 : 1 + (isNondeterministic ? below(2) : 0);
        const draw = (): Transition => ({
          state: f === 'read' ? state : below(states),
          ...(f !== 'change' && { output: below(OUTPUTS) }),
        });
        table.set([state, f, input].join(), Array.from({ length }, draw));
      }
    }
  }
  return {
    isNondeterministic,
    declaresReads: random() < 0.7,
    transitions: (...call) => table.get(call.join()) ?? [],
  };
}

/** The model that lists all outcomes. Its states are new objects, even if nothing changes. */
export function toListingModel(machine: RandomMachine): OwnModel<{ readonly at: number }> {
  return {
    ...describeMachine(machine),
    initial: { at: 0 },
    step: ({ at }, { f, input }) =>
      machine.transitions(at, f, input).map((one) => ({ ...one, state: { at: one.state } })),
  };
}

/** The model that judges the recorded response. */
export function toJudgingModel(machine: RandomMachine): OwnModel<number> {
  return {
    ...describeMachine(machine),
    initial: 0,
    seesOutput: true,
    step: (at, { f, input, output }) =>
      machine
        .transitions(at, f, input)
        .filter((one) => output === undefined || (one.output ?? output) === output)
        .map(({ state }) => ({ state })),
  };
}

function describeMachine({
  isNondeterministic,
  declaresReads,
}: RandomMachine): Pick<
  OwnModel<unknown>,
  'name' | 'functions' | 'isNondeterministic' | 'isReadOnly'
> {
  return {
    name: 'machine',
    functions: FUNCTIONS,
    isNondeterministic,
    isReadOnly: ({ f }) => declaresReads && f === 'read',
  };
}

export interface MachineRun {
  readonly seed: number;
  readonly operations: number;
  readonly clients: number;
  /** The shares of the calls that time out, and of those that get a random result. */
  readonly timeouts: number;
  readonly noise: number;
}

/** Returns a history of the machine. A call that timed out may take effect later, or never. */
export function runMachine(machine: RandomMachine, run: MachineRun): readonly Operation[] {
  const random = mulberry32(~run.seed);
  const events: HistoryEvent[] = [];
  let state = 0;
  function* call(process: number): Generator<void, void> {
    const [f, input] = [pickRandom(random, FUNCTIONS), Math.floor(random() * INPUTS)];
    const emit = (type: HistoryEvent['type'], value: number): void =>
      void events.push({ index: events.length, time: events.length, type, process, f, value });
    yield emit('invoke', input);
    const isLost = random() < run.timeouts;
    if (isLost) yield emit('info', input);
    if (isLost && random() < 0.5) return;
    const taken = tryPickRandom(random, machine.transitions(state, f, input));
    state = taken?.state ?? state;
    if (isLost) return;
    yield;
    if (random() < run.noise) emit('ok', Math.floor(random() * OUTPUTS));
    else emit(taken === undefined ? 'fail' : 'ok', taken?.output ?? input);
  }
  const running = new Set<Generator<void, void>>();
  for (let started = 0; started < run.operations || running.size > 0;) {
    if (started < run.operations && running.size < run.clients) running.add(call(started++));
    const next = pickRandom(random, [...running]);
    if (next.next().done === true) running.delete(next);
  }
  const paired = pair(events);
  if (!paired.ok) throw new Error('the machine wrote a malformed history');
  return paired.history.operations;
}

/** The machine in the form that `isLinearizableByBruteForce` takes. */
export function toReferenceModel(machine: RandomMachine): {
  readonly initial: number;
  readonly apply: (state: unknown, operation: Operation) => readonly number[];
} {
  return {
    initial: 0,
    apply: (state, { f, input, output, outcome }) =>
      machine
        .transitions(state as number, f, input)
        .flatMap((one) =>
          outcome === 'info' || one.output === undefined || one.output === output
            ? [one.state]
            : [],
        ),
  };
}
