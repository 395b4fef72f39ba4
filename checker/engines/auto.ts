import { bagEngine } from './queues/bag.ts';
import { counterEngine } from './counter.ts';
import { idsEngine } from './ids.ts';
import { lawsEngine } from './laws.ts';
import { listEngine } from './list.ts';
import { lockEngine } from './lock.ts';
import { queueEngine } from './queues/queue.ts';
import { revisionsEngine } from './revisions.ts';
import { wglEngine } from './wgl/search.ts';
import { setEngine } from './set.ts';
import { stackEngine } from './queues/stack.ts';
import { zonesEngine } from './zones.ts';
import type { Slice } from './run.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { EngineName } from '../verdict.ts';
import type { EngineBudget, EngineDecision, Engine } from './decision.ts';

/** The specialised engines in the order in which they are tried, then the general search. */
const ENGINES_BY_PRIORITY: readonly Engine[] = [
  lawsEngine,
  zonesEngine,
  setEngine,
  queueEngine,
  bagEngine,
  stackEngine,
  lockEngine,
  listEngine,
  counterEngine,
  idsEngine,
  revisionsEngine,
  wglEngine,
];

export const ENGINES: ReadonlyMap<EngineName, Engine> = new Map<EngineName, Engine>([
  ...ENGINES_BY_PRIORITY.map((engine) => [engine.name, engine] as const),
  // `frontier` is the name of an earlier general search. It remains as an alias for `wgl`.
  ['frontier', wglEngine],
]);

/**
 * Decides the history of one object with the first specialised engine that supports it, or else
 * with the general Wing-Gong-Lowe search.
 *
 * @param forced - the only engine to use. The result is `unknown` if it does not support the
 *   history.
 */
export function* decideWithBestEngine(
  table: Table,
  model: Model,
  budget: EngineBudget,
  forced?: EngineName,
): Generator<Slice, EngineDecision> {
  const forcedEngine = forced === undefined ? undefined : ENGINES.get(forced);
  const engines = forcedEngine === undefined ? ENGINES_BY_PRIORITY : [forcedEngine];
  for (const engine of engines) {
    const decide = engine.prepare(table, model);
    if (decide === undefined) continue;
    const decision = yield* decide(budget);
    if (decision.type === 'unknown' && decision.reason === 'engine') continue;
    return { ...decision, engine: engine.name };
  }
  return { type: 'unknown', reason: 'engine', provenRank: 0, engine: forced ?? wglEngine.name };
}
