import { refutes } from '../anomaly.ts';
import type { Context } from '../context.ts';
import { coreOf } from '../core.ts';
import { Edges } from '../edges.ts';
import { CycleFinder } from '../find-cycles.ts';
import { Findings } from '../findings.ts';
import { ABORTED, CRASHED } from '../history.ts';
import type { Task } from '../task.ts';
import type { WriteIndex } from '../writes.ts';
import { addDependencies } from './dependencies.ts';
import { orderAppends } from './orders.ts';
import { stepOf } from './steps.ts';

/**
 * Decides read uncommitted for a history in which appends of crashed transactions were read.
 *
 * At read committed and above, such a transaction must have committed. Read uncommitted allows
 * reads of aborted appends and excludes them from the order. So the level holds iff it holds with
 * all crashed transactions aborted.
 */
export function* decideUncommitted(original: Context, writes: WriteIndex): Task {
  const outcome = original.history.outcome.map((its) => (its === CRASHED ? ABORTED : its));
  const history = { ...original.history, outcome };
  const context = { ...original, history, findings: new Findings() };
  const orders = yield* orderAppends(context, writes);
  const edges = new Edges(history.size);
  yield* addDependencies(context, orders, edges);
  const core = yield* coreOf(history, edges, context.meter);
  const cycles = core && new CycleFinder(context, core, (link) => stepOf(context, orders, link));
  if (cycles !== undefined) yield* cycles.check('read-uncommitted');
  const anomalies = context.findings.all.filter((anomaly) => refutes(anomaly, 'read-uncommitted'));
  for (const anomaly of anomalies) original.findings.add(anomaly);
  if (anomalies.length === 0) original.findings.satisfy('read-uncommitted');
}
