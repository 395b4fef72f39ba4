import { assert } from '../../assert.ts';
import type { CheckContext } from '../context.ts';
import { extractCyclicSubgraph } from '../cyclic-subgraph.ts';
import type { InferredDependencies } from '../dependencies.ts';
import { DependencyEdges } from '../edges.ts';
import type { EdgeCauseResolver } from '../find-cycles.ts';
import { impliesLevel } from '../levels.ts';
import { searchWriteOrder } from '../search/order-writes.ts';
import { WorkMeter, type Task } from '../task.ts';
import { addTimeOrderEdges } from '../time.ts';
import { findRegisterSources } from '../visibility/sources.ts';
import type { WriteIndex } from '../writes.ts';
import { addRegisterDependencies } from './dependencies.ts';
import { selectClearestProofs } from './examples.ts';
import { findRegisterWriteOrder } from './find-order.ts';
import { verifyScheduleByReplay } from './replay.ts';
import { resolveRegisterEdge } from './steps.ts';

/** If one of these levels is refuted without a search, a short one seeks its typical anomaly. */
const TYPICAL_ANOMALY_BY_LEVEL = [
  ['snapshot-isolation', 'read skew'],
  ['serializable', 'write skew'],
] as const;
const EXAMPLE_SEARCH_STEPS_MAX = 5_000_000;

/** Infers dependencies on registers. A level holds if some order of the writes satisfies it. */
export function* inferRegisterDependencies(
  context: CheckContext,
  writes: WriteIndex,
): Task<InferredDependencies> {
  const { budget, findings, history, meter } = context;
  const edges = new DependencyEdges(history.size, history.key.length + 4 * history.size);
  const observed = yield* addRegisterDependencies(context, writes, edges);
  const { happened, groups, initialValueOf } = observed;
  yield* addTimeOrderEdges(history, happened, edges, meter);
  const problem = {
    edges,
    writes: observed.writes,
    groups,
    invoke: history.invoke,
    complete: history.complete,
  };
  const findStep: EdgeCauseResolver = (link) =>
    resolveRegisterEdge(context, writes, initialValueOf, link);
  const proofContext = { history, writes: problem.writes, stepOf: findStep };
  return {
    edges,
    core: yield* extractCyclicSubgraph(history, edges, meter),
    stepOf: findStep,
    findReadSources: () => findRegisterSources(context, writes, observed),
    collectVersions: observed.collectVersions,
    problem,
    // Up to read committed, any order in which each write precedes its readers is sufficient.
    needsSearch: (level) => !impliesLevel('strong-session-read-committed', level),
    *search(level, limit) {
      const ordered = yield* findRegisterWriteOrder(context, problem, level, limit);
      if (ordered.type === 'unknown') findings.leaveUndecided(level, ordered.reason);
      else if (ordered.type === 'refuted') {
        for (const example of yield* selectClearestProofs(context, ordered.cycles, proofContext)) {
          findings.add(example);
        }
      } else {
        const isReplayed = yield* verifyScheduleByReplay(
          history,
          observed,
          ordered.schedule,
          meter,
        );
        assert(isReplayed, `the write order found for ${level} failed verification by replay`);
        findings.markSatisfied(level);
      }
    },
    *addExamples() {
      const missing = TYPICAL_ANOMALY_BY_LEVEL.filter(
        ([level, name]) =>
          findings.verdict(level) === false &&
          !findings.anomalies.some(({ knownAs }) => knownAs === name),
      );
      for (const [level] of missing) {
        const limit = { meter: new WorkMeter(), stepsMax: EXAMPLE_SEARCH_STEPS_MAX };
        const ordered = yield* searchWriteOrder(problem, level, limit, budget);
        if (ordered.type !== 'refuted') continue;
        for (const example of yield* selectClearestProofs(context, ordered.cycles, proofContext)) {
          if (example.knownAs !== undefined) findings.add(example);
        }
      }
    },
  };
}
