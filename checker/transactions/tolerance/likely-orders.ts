import { violatesLevel } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import type { InferredDependencies } from '../dependencies.ts';
import { ALL_EDGES } from '../edges.ts';
import { buildGraph, findStrongComponents } from '../graph.ts';
import { impliesLevel, type Level } from '../levels.ts';
import { searchWriteOrder, shortSearchStepsMax } from '../search/order-writes.ts';
import { TopologicalSchedule } from '../search/schedule.ts';
import { type Task, WorkMeter } from '../task.ts';

type WriterComparator = (a: number, b: number) => number;

/** Returns searches for orders of the writers that have few kinds of cycles, the best first. */
export function listLikelyOrderSearches(
  context: CheckContext,
  inference: InferredDependencies,
  wanted: Level,
): readonly Task<WriterComparator | undefined>[] {
  const { anomalies, levels } = context.findings;
  const hasCycle = (level: Level): boolean =>
    anomalies.some((one) => one.cycle !== undefined && violatesLevel(one, level));
  const searched = (inference.problem === undefined ? [] : levels)
    .filter((level) => impliesLevel(level, 'snapshot-isolation') && !hasCycle(level))
    .filter((level) => impliesLevel(wanted, level) || level === 'snapshot-isolation');
  return [...searched.toReversed(), undefined].map((level) => findOrder(context, inference, level));
}

/** Without a level, the order only respects the known dependencies. */
function* findOrder(
  { budget, history, meter }: CheckContext,
  { core, edges, problem }: InferredDependencies,
  level: Level | undefined,
): Task<WriterComparator | undefined> {
  let schedule: TopologicalSchedule | undefined;
  if (problem !== undefined) {
    const limit = { meter: new WorkMeter(), stepsMax: shortSearchStepsMax(problem) };
    const ordered = level && (yield* searchWriteOrder(problem, level, limit, budget));
    if (ordered !== undefined && ordered.type !== 'found') return undefined;
    schedule =
      ordered?.schedule ??
      (yield* TopologicalSchedule.build(problem, 'strong-session-read-committed', meter));
  }
  const commitOf = (node = 0): number => schedule?.commitPositionOf(node) ?? 0;
  if (history.hasRegisters === true) return (a, b) => commitOf(a) - commitOf(b);
  // For lists, the schedule covers only the cyclic subgraph. A topological order of the components
  // adds no cycle between them.
  const component = yield* findStrongComponents(yield* buildGraph(edges, ALL_EDGES, meter), meter);
  return (a, b) =>
    (component[b] as number) - (component[a] as number) ||
    commitOf(core?.numbers[a]) - commitOf(core?.numbers[b]);
}
