import { violatesLevel } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import { type CyclicSubgraph, extractCyclicSubgraph } from '../cyclic-subgraph.ts';
import type { InferredDependencies } from '../dependencies.ts';
import { describeCycle } from '../describe-cycle.ts';
import { DependencyEdges } from '../edges.ts';
import { CycleFinder, type EdgeCauseResolver } from '../find-cycles.ts';
import { IsolationFindings } from '../findings.ts';
import { ABORTED, CRASHED } from '../history.ts';
import { ISOLATION_LEVEL_RULES } from '../levels.ts';
import { searchWriteOrder } from '../search/order-writes.ts';
import type { WriteOrderProblem } from '../search/problem.ts';
import { buildRefutationProof } from '../search/proof.ts';
import { HEAVY_STEP_COST, type Task } from '../task.ts';
import { addTimeOrderEdges } from '../time.ts';
import { findListSources } from '../visibility/sources.ts';
import type { WriteIndex } from '../writes.ts';
import { addListDependencies } from './dependencies.ts';
import { inferAppendOrder, type AppendOrders } from './orders.ts';
import { resolveListEdge } from './steps.ts';
import { collectListVersions } from './versions.ts';
import { PackedLists } from '../packed-lists.ts';

/** Infers dependencies on lists. Reads reveal the order of all appends except the unread ones. */
export function* inferListDependencies(
  context: CheckContext,
  writes: WriteIndex,
): Task<InferredDependencies> {
  const { budget, findings, history, meter } = context;
  const orders = yield* inferAppendOrder(context, writes);
  const edges = new DependencyEdges(history.size, 2 * history.key.length + 4 * history.size);
  yield* addListDependencies(context, orders, edges);
  yield* addTimeOrderEdges(history, orders.happened, edges, meter);
  const core = yield* extractCyclicSubgraph(history, edges, meter);
  const problem = core && (yield* buildAppendOrderProblem(context, core, orders));
  const hasSeenCrashed = history.outcome.some(
    (recorded, i) => recorded === CRASHED && orders.happened[i] === 1,
  );
  const findStep: EdgeCauseResolver = (link) => resolveListEdge(context, orders, link);
  return {
    edges,
    core,
    stepOf: findStep,
    findReadSources: () => findListSources(context, orders),
    collectVersions: () => collectListVersions(context, orders),
    problem,
    needsSearch(level) {
      if (level === 'read-uncommitted') {
        return hasSeenCrashed && findings.verdict('read-committed') === false;
      }
      // Any serial order also orders the unread appends, but under snapshots their writers must not
      // overlap.
      return problem !== undefined && ISOLATION_LEVEL_RULES[level].usesSnapshots === true;
    },
    *search(level, limit) {
      if (level === 'read-uncommitted') {
        yield* decideReadUncommitted(context, writes);
        return;
      }
      if (core === undefined || problem === undefined) return;
      const ordered = yield* searchWriteOrder(problem, level, limit, budget);
      if (ordered.type === 'found') findings.markSatisfied(level);
      else if (ordered.type === 'unknown') findings.leaveUndecided(level, ordered.reason);
      else {
        const [proof = []] = ordered.cycles;
        const proofContext = { history, writes: problem.writes, stepOf: findStep };
        const { steps } = yield* buildRefutationProof(proof, proofContext, meter, core.rows);
        const cycle = yield* describeCycle(history, steps, meter);
        const unnamed = { ...cycle, knownAs: undefined, missedWrite: undefined };
        findings.add({ ...unnamed, name: 'no-append-order', refutes: [level] });
      }
    },
  };
}

/** Builds the search problem for the keys with several unread appends in the cyclic subgraph. */
function* buildAppendOrderProblem(
  { history, meter }: CheckContext,
  { edges, numbers, rows: transactions }: CyclicSubgraph,
  { owner, unread }: AppendOrders,
): Task<WriteOrderProblem | undefined> {
  const writerOf = (row: number): number => numbers[owner[row] as number] as number;
  const appends: number[] = [];
  const begin = [0];
  for (const rows of unread.values()) {
    const first = appends.length;
    for (const row of rows) {
      if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
      if (writerOf(row) < 0) continue;
      if (appends.length > first && writerOf(appends.at(-1) as number) === writerOf(row))
        appends.pop();
      appends.push(row);
    }
    if (appends.length > first + 1) begin.push(appends.length);
    else appends.length = first;
  }
  if (appends.length === 0) return undefined;
  const row = Int32Array.from(appends);
  const readers = new PackedLists(new Int32Array(row.length + 1), new Int32Array(0));
  const writes = { row, writer: row.map(writerOf), readers };
  const groups = new PackedLists(
    Int32Array.from(begin),
    row.map((_, write) => write),
  );
  const invoke = new Int32Array(transactions.length);
  const complete = new Int32Array(transactions.length);
  yield* meter.forEach(transactions.length, 1, (i) => {
    invoke[i] = history.invoke[transactions[i] as number] as number;
    complete[i] = history.complete[transactions[i] as number] as number;
  });
  return { edges, writes, groups, invoke, complete };
}

/**
 * Decides read uncommitted for a history in which appends of crashed transactions were read.
 *
 * At read committed and above, such a transaction must have committed. Read uncommitted allows
 * reads of aborted appends and excludes them from the order. So the level holds iff it holds with
 * all crashed transactions aborted.
 */
function* decideReadUncommitted(original: CheckContext, writes: WriteIndex): Task {
  const outcome = original.history.outcome.map((recorded) =>
    recorded === CRASHED ? ABORTED : recorded,
  );
  const history = { ...original.history, outcome };
  const context = {
    ...original,
    history,
    findings: new IsolationFindings(original.findings.levels),
  };
  const orders = yield* inferAppendOrder(context, writes);
  const edges = new DependencyEdges(history.size);
  yield* addListDependencies(context, orders, edges);
  const core = yield* extractCyclicSubgraph(history, edges, context.meter);
  const cycles =
    core && new CycleFinder(context, core, (link) => resolveListEdge(context, orders, link));
  if (cycles !== undefined) yield* cycles.findForbiddenCycle('read-uncommitted');
  const anomalies = context.findings.anomalies.filter((anomaly) =>
    violatesLevel(anomaly, 'read-uncommitted'),
  );
  for (const anomaly of anomalies) original.findings.add(anomaly);
  if (anomalies.length === 0) original.findings.markSatisfied('read-uncommitted');
}
