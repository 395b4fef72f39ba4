/** The user's own load: weighted entries that Gong performs on the user's data, without interpreting them. */
import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import { defined } from '../../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { SystemUnderTest } from '../../../plan/system.ts';
import type { KeyDistribution } from './keys.ts';
import type { ValueSizes } from './values.ts';

export interface OwnEntry {
  /** Names the row, and the entry in thresholds and metrics. See `nameEntries`. */
  readonly name: string;
  /** Positive. */
  readonly weight: number;
  /** The request, or the path of the file, for plans and results. It holds no secret. */
  readonly source: string;
}

/** The members that every kind of own load has. It is plain data, for another process. */
export interface OwnLoadOf<Type extends string, Entry extends OwnEntry> {
  readonly type: Type;
  readonly entries: readonly Entry[];
  /** Differs between loads whose results are not comparable, as after an edit of a script. */
  readonly digest: string;
  /** Whether `--keys`, `--distribution` and `--value-size` affect the load. */
  readonly usesData: boolean;
}

/** The entry has succeeded. */
export const SUCCESS: Completion = { type: 'ok', value: true };
/** The entry has succeeded, but has found no data. */
export const MISS: Completion = { type: 'ok', value: null };

export function isMiss(completion: Completion): boolean {
  return completion.type === 'ok' && completion.value === null;
}

/** One connection, which performs one entry at a time. It connects during its first entry. */
export interface OwnSession extends AsyncDisposable {
  /**
   * Never rejects because of the store or the network. After `info`, the session is replaced.
   *
   * @param entry - a position in `entries`
   * @param deadlineNs - the time limit from now
   * @returns `SUCCESS`, `MISS`, or a failure, which is counted by its error
   */
  perform(entry: number, deadlineNs: number): Promise<Completion>;
}

/** The surroundings of the sessions of one worker. */
export interface OwnLoadContext {
  readonly system: SystemUnderTest;
  readonly data: ValueSizes & { readonly keys: number; readonly distribution: KeyDistribution };
  /** Differs between the workers. */
  readonly seed: string;
}

/** @param client - a number from 0 that no other open session of any worker has */
export type OpenOwnSession = (url: string, client: number) => OwnSession;

const SAMPLE_BLOCK_LENGTH = 256;

/**
 * Returns a function that draws a position in `entries` by the weights. Each block of draws is a
 * shuffled, evenly spaced sample, so that even a short measurement has the requested shares.
 */
export function createEntrySampler(
  entries: readonly OwnEntry[],
  random: SeededRandomGenerator,
): () => number {
  let total = 0;
  const bounds = entries.map(({ weight }) => (total += weight));
  let points: number[] = [];
  return () => {
    if (points.length === 0) {
      const [length, offset] = [SAMPLE_BLOCK_LENGTH, random.float()];
      points = random.shuffle(Array.from({ length }, (_, i) => (total * (i + offset)) / length));
    }
    const point = points.pop() ?? 0;
    let position = 0;
    while (position < bounds.length - 1 && point >= (bounds[position] ?? 0)) position++;
    return position;
  };
}

/** Presents the sessions of one measurement as the clients of a load, whose functions are the entries. */
export function adaptSessions(
  entries: readonly OwnEntry[],
  open: OpenOwnSession,
  worker: { readonly index: number; readonly count: number; random: SeededRandomGenerator },
): { readonly draw: () => Invocation; readonly connect: (url: string) => Client } {
  const invocations = entries.map(({ name }, value) => ({ f: name, value }));
  const drawEntry = createEntrySampler(entries, worker.random);
  const taken = new Set<number>();
  return {
    draw: () => defined(invocations[drawEntry()], 'a load has no entry'),
    connect(url) {
      let slot = 0;
      while (taken.has(slot)) slot++;
      taken.add(slot);
      const session = open(url, slot * worker.count + worker.index);
      return {
        invoke: ({ value }, deadlineNs) => session.perform(Number(value), deadlineNs),
        async [Symbol.asyncDispose]() {
          taken.delete(slot);
          await session[Symbol.asyncDispose]();
        },
      };
    },
  };
}
