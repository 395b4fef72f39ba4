// The worker thread that checks the transactions of a run.
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import { IsolationChecker } from './checker.ts';
import type { IsolationThreadProtocol } from './judge.ts';

const host = new WorkerRequestServer<IsolationThreadProtocol>();
const checker = new IsolationChecker((counts) => host.reportProgress(counts));

host.serve(
  (task) => checker.judge(task),
  () => checker.endLiveChecks(),
);
