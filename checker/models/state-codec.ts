import type { Json } from '../history/history.ts';
import type { StepMeter } from './model.ts';
import { ModelFault, type OwnModel } from './own-model-contract.ts';
import { StateDigest } from './state-digest.ts';

const STATES_PER_SIZE_SAMPLE = 128;

/** Encodes states for the engines: unchanged, or as numbers if the model defines equality. */
export interface StateCodec<State> {
  /** @param previous - the state from which a step made this one */
  encode(state: State, previous?: State, meter?: StepMeter): Json;
  decode(state: Json): State;
  toDisplayValue(state: Json): Json;
  /** See `Model.isMutated`. */
  isMutated(state: Json): boolean;
}

export function createStateCodec<State>(own: OwnModel<State>): StateCodec<State> {
  if (own.equal === undefined && own.hash === undefined) {
    const same = (state: unknown): never => state as never;
    const initial = own.initial as Json;
    const { hash } = new StateDigest(initial);
    const isMutated = (state: Json): boolean =>
      state === initial && new StateDigest(state).hash !== hash;
    return { encode: same, decode: same, toDisplayValue: same, isMutated };
  }
  if (own.equal === undefined || own.hash === undefined) {
    throw new ModelFault('equal and hash must be defined together', undefined);
  }
  const hashOf = (state: State): string | number => own.hash?.(state) ?? '';
  const all: State[] = [];
  const byHash = new Map<string | number, number[]>();
  const decode = (number: Json): State => all[number as number] as State;
  let bytesPerState = 0;
  return {
    encode(state, previous, meter) {
      const text = hashOf(state);
      const same = byHash.get(text) ?? [];
      const known = same.find((number) => own.equal?.(decode(number), state));
      if (known !== undefined) return known;
      byHash.set(text, [...same, all.length]);
      if (all.length % STATES_PER_SIZE_SAMPLE === 1) {
        const shared = new Set<object>();
        estimateUnseenBytes(previous, shared);
        bytesPerState = estimateUnseenBytes([state], shared) + String(text).length;
      }
      if (meter !== undefined) meter.retainedBytes += bytesPerState;
      return all.push(state) - 1;
    },
    decode,
    toDisplayValue: (number) => String(hashOf(decode(number))),
    isMutated: (number) => byHash.get(hashOf(decode(number)))?.includes(number as number) !== true,
  };
}

/** Estimates the size of the reachable objects that are not in `seen`, and adds them to it. */
function estimateUnseenBytes(root: unknown, seen: Set<object>): number {
  let bytes = 0;
  for (const open = [root]; open.length > 0; bytes += 8) {
    const value = open.pop();
    if (typeof value !== 'object' || value === null || seen.has(value)) continue;
    seen.add(value);
    bytes += 32;
    if (ArrayBuffer.isView(value)) bytes += value.byteLength;
    else if (value instanceof Map || value instanceof Set)
      for (const entry of value.entries()) open.push(...entry);
    else for (const member of Object.values(value)) open.push(member);
  }
  return bytes;
}
