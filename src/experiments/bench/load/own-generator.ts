import type { NodeId } from '../../../contracts/names.ts';
import { systemClock } from '../../../harness/system-clock.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import type { RunPlan } from '../../../plan/run-plan.ts';
import {
  type LoadResultByFunction,
  measureByFunction,
  type MeasurementListener,
} from './by-function.ts';
import { generateClientLoad } from './client-load.ts';
import { generateHttpLoad } from './http-load.ts';
import type { LoadResult } from './ledger.ts';
import type { LoadTiming } from './load-timing.ts';
import { createAutocannonSource } from './own-http.ts';
import { createOwnSessions, type OwnLoad } from './own-kinds.ts';
import { adaptSessions, isMiss, type OpenOwnSession, type OwnLoadContext } from './own-load.ts';

interface WorkerPlace {
  readonly index: number;
  readonly count: number;
}

/** Generates one worker's share of the user's own load. */
export class OwnLoadGenerator {
  readonly #load: OwnLoad;
  readonly #worker: WorkerPlace & { random: SeededRandomGenerator };
  readonly #open: OpenOwnSession;
  readonly #findHttpSource: ReturnType<typeof createAutocannonSource> | undefined;

  constructor(
    load: OwnLoad,
    run: RunPlan,
    { index, count, data }: WorkerPlace & Pick<OwnLoadContext, 'data'>,
  ) {
    const context = { system: run.system, data, seed: `${run.seed}/worker ${index}` };
    this.#load = load;
    this.#worker = { index, count, random: makeRandom(context.seed).fork('entries') };
    this.#open = createOwnSessions(load, context);
    this.#findHttpSource = load.type === 'http' ? createAutocannonSource(load, context) : undefined;
  }

  async run(
    { nodes, ratePerSecond }: { nodes: readonly NodeId[]; ratePerSecond: number | undefined },
    time: LoadTiming,
    urlOf: (node: NodeId) => string,
  ): Promise<LoadResultByFunction & { readonly misses: ReadonlyMap<string, number> }> {
    const { entries } = this.#load;
    const names = entries.map(({ name }) => name);
    const misses = new Map(names.map((name) => [name, 0]));
    const [urls, connections] = [nodes.map(urlOf), nodes.length];
    const generate = (record?: MeasurementListener): Promise<LoadResult> => {
      const onMeasured: MeasurementListener = (f, error, ns, completion) => {
        if (completion !== undefined && isMiss(completion)) misses.set(f, (misses.get(f) ?? 0) + 1);
        record?.(f, error, ns);
      };
      const load = { ...time, connections, onMeasured };
      const nextRequest = ratePerSecond === undefined ? this.#findHttpSource?.(urls) : undefined;
      if (nextRequest !== undefined) return generateHttpLoad({ ...load, urls, nextRequest });
      const { draw, connect } = adaptSessions(entries, this.#open, this.#worker);
      const pool = { clock: systemClock(), nodes, connect: (node: NodeId) => connect(urlOf(node)) };
      return generateClientLoad({ ...load, ...pool, ratePerSecond, draw });
    };
    return { ...(await measureByFunction(names, generate, time.timeoutNs)), misses };
  }
}
