import { bag } from './queues/bag.ts';
import { counter } from './counter.ts';
import { ids } from './ids.ts';
import { laws } from './laws.ts';
import { list } from './list.ts';
import { lock } from './lock.ts';
import { queue } from './queues/queue.ts';
import { revisions } from './revisions.ts';
import { wgl } from './wgl/search.ts';
import { set } from './set.ts';
import { stack } from './queues/stack.ts';
import { zones } from './zones.ts';
import type { Slice } from './run.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget, EngineName } from '../verdict.ts';
import type { Decided, Engine } from './decision.ts';

export type { Decided } from './decision.ts';

/** The engines for special classes of histories, in the order in which they are tried. */
export const SPECIALISED: readonly Engine[] = [
  laws,
  zones,
  set,
  queue,
  bag,
  stack,
  lock,
  list,
  counter,
  ids,
  revisions,
];

export const ENGINES: ReadonlyMap<EngineName, Engine> = new Map<EngineName, Engine>([
  ...[...SPECIALISED, wgl].map((engine) => [engine.name, engine] as const),
  // `frontier` is the name of an earlier general search. It remains as an alias for `wgl`.
  ['frontier', wgl],
]);

/**
 * Decides the history of one object with the first specialised engine that supports it, or else
 * with the general Wing-Gong-Lowe search.
 *
 * @param forced - the only engine to use. The result is `unknown` if it does not support the
 *   history.
 */
export function* decideTable(
  table: Table,
  model: Model,
  budget: Budget,
  forced?: EngineName,
): Generator<Slice, Decided> {
  const forcedEngine = forced === undefined ? undefined : ENGINES.get(forced);
  const asked = forcedEngine === undefined ? [...SPECIALISED, wgl] : [forcedEngine];
  for (const engine of asked) {
    const decide = engine.prepare(table, model);
    if (decide === undefined) continue;
    const decision = yield* decide(budget);
    if (decision.type === 'unknown' && decision.reason === 'engine') continue;
    return { ...decision, engine: engine.name };
  }
  return { type: 'unknown', reason: 'engine', provenRank: 0, engine: forced ?? wgl.name };
}
