// The worker thread that replaces a failed live checker for --stop-on-violation. It checks the whole
// growing file at increasing intervals, and responds with the first violation.
import { setTimeout } from 'node:timers/promises';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { WorkerRequestServer } from '../../lib/threads/host.ts';
import type { RescanThreadProtocol } from './background-judge.ts';
import { judgeFile } from './judge.ts';
import { loadRunModel } from './model-file.ts';

/** The pause between checks, as a multiple of the duration of the last check. */
const PAUSE_TO_CHECK_TIME_RATIO = 3;
const CHECK_PAUSE_NS_MIN = SECOND;

const host = new WorkerRequestServer<RescanThreadProtocol>();
const { path } = host.data;

host.serve(async () => {
  const model = await loadRunModel(host.data.model);
  for (;;) {
    const { verdict } = await judgeFile(path, { model, isHinting: false, threads: { threads: 0 } });
    const [failure] = verdict.failures;
    if (failure !== undefined) return failure;
    const pauseNs = PAUSE_TO_CHECK_TIME_RATIO * (verdict.readNs + verdict.elapsedNs);
    await setTimeout(Math.max(CHECK_PAUSE_NS_MIN, pauseNs) / MILLISECOND);
  }
});
