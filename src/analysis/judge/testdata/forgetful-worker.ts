// A live checking thread that reports a violation and then throws when the verdict is requested.
import { readFileSync } from 'node:fs';
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import { monotonicNs as now } from '../analysis-budget.ts';
import { findModel } from '../choose-model.ts';
import { LiveJudge } from '../live-judge.ts';
import type { LiveThreadProtocol } from '../background-judge.ts';

const host = new WorkerRequestServer<LiveThreadProtocol>();
const { path, model } = host.data;
const judge = new LiveJudge({
  model: findModel(model),
  now,
  onViolation: (violation, failure) =>
    host.reportProgress({ type: 'violation', violation, failure }),
});

host.serve(
  () => new Promise(() => {}),
  (notice) => {
    if (notice.type !== 'finished') throw new Error('planted in the thread');
    judge.pushChunk(readFileSync(path));
    judge.markKeyFinished(notice.key, 0);
    for (const _ of judge.checkFinishedKeys(1e15));
  },
);
