import { ClusterEventLogWriter } from '../results/cluster-log.ts';
import { LineWriter } from '../results/line-writer.ts';
import type { RunPaths } from '../results/paths.ts';
import { RunLog } from '../results/run-log.ts';

/** The files that a run appends to. */
export interface RunFileWriters extends Disposable {
  readonly history: LineWriter;
  readonly cluster: ClusterEventLogWriter;
  readonly log: RunLog;
}

/**
 * Opens the files of a run. Throws GONG-E041 if one of them cannot be written.
 *
 * @param waitMs - how long history and cluster lines may stay buffered; see `LineWriter`
 */
export function openRunFiles(paths: RunPaths, waitMs?: number): RunFileWriters {
  using opening = new DisposableStack();
  const log = opening.use(new RunLog(paths.runLog));
  const cluster = opening.use(new ClusterEventLogWriter(paths.cluster, waitMs));
  const history = opening.use(new LineWriter(paths.history, waitMs));
  const opened = opening.move();
  return { history, cluster, log, [Symbol.dispose]: () => opened.dispose() };
}
