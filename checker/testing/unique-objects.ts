import { defined } from '../assert.ts';
import { pair } from '../history/pairing.ts';
import type { HistoryEvent, Json, Operation } from '../history/history.ts';
import type { Structure } from '../models/model.ts';
import { mulberry32 } from './generate.ts';

/** The object types that this generator supports. */
export type ContainerOrLockKind = Extract<
  Structure,
  'queue' | 'bag' | 'stack' | 'mutex' | 'reentrant-mutex' | 'fenced-lock'
>;

export interface ObjectHistoryOptions {
  readonly seed: number;
  readonly kind: ContainerOrLockKind;
  readonly operations: number;
  readonly processes: number;
  /** The fraction of operations that crash. */
  readonly crashRate: number;
  /** The number of results to corrupt, and of adjacent events to swap. */
  readonly damages: number;
  /** The fraction of operations that insert a value. */
  readonly putRate?: number;
}

/** Applies a call to the simulated object. Returns its output, or undefined if it would block. */
type ApplyCallFunction = (f: string, input: Json, process: number) => Json | undefined;

/**
 * Simulates clients of a container or lock with unique values. Each operation takes effect at a
 * random point between its invocation and its completion; a crashed one at any later time, or
 * never.
 */
export function generateObjectHistory(options: ObjectHistoryOptions): readonly Operation[] {
  const random = mulberry32(options.seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  const events = corruptEventOrder(simulateObjectEvents(options, random, below), options, below);
  const result = pair(events.map((event, index) => ({ ...event, index })));
  if (!result.ok) throw new Error(result.error.message);
  return corruptResults(result.history.operations, options, below);
}

function isLock(kind: ContainerOrLockKind): boolean {
  return kind !== 'queue' && kind !== 'bag' && kind !== 'stack';
}

function simulateObjectEvents(
  options: ObjectHistoryOptions,
  random: () => number,
  below: (bound: number) => number,
): HistoryEvent[] {
  const { kind, crashRate, operations } = options;
  const events: HistoryEvent[] = [];
  const apply = createSimulatedObject(options, random, below);
  const holds = new Map<number, number>();
  const processes = Array.from({ length: options.processes }, (_, i) => i);
  interface PendingCall {
    readonly f: string;
    readonly value: Json;
    output: Json | undefined;
  }
  const pending = new Map<number, PendingCall>();
  const crashedCalls: (PendingCall & { readonly process: number })[] = [];
  let invoked = 0;
  let written = 0;
  let idle = 0;
  const record = (type: HistoryEvent['type'], process: number, f: string, value: Json): void => {
    events.push({ index: events.length, time: events.length, type, process, f, value });
    idle = 0;
  };
  while ((invoked < operations || pending.size > 0) && idle++ < 40) {
    const slot = below(processes.length);
    const process = defined(processes[slot], 'a slot');
    const call = pending.get(process);
    if (call === undefined) {
      if (invoked >= operations) continue;
      invoked++;
      // Lock clients mostly release only a lock that they hold.
      const held = (holds.get(process) ?? 0) > 0;
      const lockRate = held ? 0.3 : kind === 'mutex' ? 0.6 : 0.95;
      const isPut = random() < (isLock(kind) ? lockRate : (options.putRate ?? 0.5));
      const f = putOrTakeFunctionName(kind, isPut);
      const value = isPut && !isLock(kind) ? ++written : null;
      record('invoke', process, f, value);
      pending.set(process, { f, value, output: undefined });
    } else if (random() < crashRate / 2) {
      if (random() < 0.8) record('info', process, call.f, call.value);
      pending.delete(process);
      processes[slot] = process + options.processes;
      if (call.output === undefined) crashedCalls.push({ ...call, process });
    } else if (call.output === undefined) {
      call.output = apply(call.f, call.value, process);
      if (call.output === undefined && isLock(kind) && random() < 0.3) {
        record('fail', process, call.f, call.value);
        pending.delete(process);
      }
    } else {
      record('ok', process, call.f, call.value === null ? call.output : call.value);
      const isAcquire = call.f === 'acquire';
      holds.set(process, Math.max(0, (holds.get(process) ?? 0) + (isAcquire ? 1 : -1)));
      pending.delete(process);
    }
    if (crashedCalls.length > 0 && random() < 0.1) {
      const [crashed] = crashedCalls.splice(below(crashedCalls.length), 1);
      if (crashed !== undefined && random() < 0.7) apply(crashed.f, crashed.value, crashed.process);
    }
  }
  return events;
}

function putOrTakeFunctionName(kind: ContainerOrLockKind, isPut: boolean): string {
  if (isLock(kind)) return isPut ? 'acquire' : 'release';
  if (kind === 'stack') return isPut ? 'push' : 'pop';
  return isPut ? 'enqueue' : 'dequeue';
}

/** Creates the simulated object. With `damages`, a lock sometimes admits a second holder. */
function createSimulatedObject(
  { kind, damages }: ObjectHistoryOptions,
  random: () => number,
  below: (bound: number) => number,
): ApplyCallFunction {
  const inside: Json[] = [];
  let owner: number | undefined;
  let depth = 0;
  let token = 0;
  return (f, input, process) => {
    if (f === 'enqueue' || f === 'push') {
      inside.push(input);
      return input;
    }
    if (f === 'dequeue' || f === 'pop') {
      const at = kind === 'queue' ? 0 : kind === 'stack' ? inside.length - 1 : below(inside.length);
      const [output] = inside.splice(Math.max(0, at), 1);
      return output ?? null;
    }
    const isOwner = kind === 'mutex' || owner === process;
    if (f === 'acquire') {
      const mayEnter = depth === 0 || (kind === 'reentrant-mutex' && isOwner);
      if (!mayEnter && random() >= 0.1 * damages) return undefined;
      owner = process;
      depth++;
      token += 1 + below(2);
      return kind === 'fenced-lock' ? token : null;
    }
    if ((depth === 0 || !isOwner) && random() >= 0.1 * damages) return undefined;
    depth = Math.max(0, depth - 1);
    if (depth === 0) owner = undefined;
    return null;
  };
}

/** Swaps adjacent events of different processes. */
function corruptEventOrder(
  events: HistoryEvent[],
  { damages, kind }: ObjectHistoryOptions,
  below: (bound: number) => number,
): HistoryEvent[] {
  const swaps = isLock(kind) ? 2 * damages : damages;
  for (let i = 0; i < swaps && events.length > 1; i++) {
    const at = below(events.length - 1);
    const [a, b] = [events[at], events[at + 1]];
    if (a === undefined || b === undefined || a.process === b.process) continue;
    events[at] = b;
    events[at + 1] = a;
  }
  return events;
}

/** Swaps or replaces the results of takes and of fenced acquires. */
function corruptResults(
  operations: readonly Operation[],
  { damages, kind }: ObjectHistoryOptions,
  below: (bound: number) => number,
): readonly Operation[] {
  const damaged = [...operations];
  const isTake = ({ f, outcome }: Operation): boolean =>
    outcome === 'ok' &&
    (f === 'dequeue' || f === 'pop' || (f === 'acquire' && kind === 'fenced-lock'));
  for (let i = 0; i < damages; i++) {
    const takes = damaged.flatMap((each, at) => (isTake(each) ? [at] : []));
    const [one, other] = [takes[below(takes.length)], takes[below(takes.length)]];
    if (one === undefined || other === undefined) continue;
    const [a, b] = [damaged[one], damaged[other]];
    if (a === undefined || b === undefined) continue;
    const chance = below(10);
    if (chance < 6 || kind === 'fenced-lock') {
      damaged[one] = { ...a, output: b.output };
      damaged[other] = { ...b, output: a.output };
    } else if (chance < 9) {
      damaged[one] = { ...a, output: null };
    } else {
      damaged[one] = { ...a, output: 1 + below(operations.length) };
    }
  }
  return damaged;
}
