// The worker thread that checks a history while it is being written.
import { closeSync, openSync, readlinkSync, readSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { assertNever, defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { WorkerRequestServer } from '../../lib/threads/host.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { monotonicNs as now, YIELD_INTERVAL_NS } from './analysis-budget.ts';
import { reportModelCalls } from './model-watchdog.ts';
import { LiveJudge } from './live-judge.ts';
import { loadRunModel } from './model-file.ts';
import type { LiveThreadProtocol } from './background-judge.ts';

const READ_CHUNK_BYTES = 256 * 1024;
const FILE_POLL_INTERVAL_MS = 100;
const OPEN_KEY_CHECK_INTERVAL_NS = SECOND;
/** The time budget per finished key. It is shorter while unread data is waiting, to keep up. */
const KEY_BUDGET_NS = SECOND;
const KEY_BUDGET_WHEN_BEHIND_NS = 50 * MILLISECOND;
/** A preview only informs the user, so it gets a tenth of the thread's time. */
const PREVIEW = { workNs: 100 * MILLISECOND, restToWorkRatio: 9 };
const PROGRESS_INTERVAL_NS = 500 * MILLISECOND;
/**
 * The checker runs at a lower priority so that it does not slow down the clients and the store. It
 * needs a seventh of a core to keep up with 30,000 requests per second, and at this nice value it
 * still gets a quarter of a busy core.
 */
const CHECKER_NICENESS = 5;
const OS_NICENESS_MAX = 19;

const host = new WorkerRequestServer<LiveThreadProtocol>();
const { path, model, isWatching, isPreviewing, watch } = host.data;
const interruption = new AbortController();
const received: { end?: Extract<LiveThreadProtocol['notice'], { type: 'end' }> } = {};
let wake = new AbortController();

const judge = new LiveJudge({
  model: await loadRunModel(model, reportModelCalls(watch)),
  now,
  isWatching,
  onViolation: (violation, failure) =>
    host.reportProgress({ type: 'violation', violation, failure }),
  onPreview: (violation) => host.reportProgress({ type: 'preview', violation }),
});

function handleParentMessage(notice: LiveThreadProtocol['notice']): void {
  switch (notice.type) {
    case 'finished':
      judge.markKeyFinished(notice.key, notice.line);
      break;
    case 'end':
      received.end = notice;
      wake.abort();
      break;
    case 'interrupt':
      interruption.abort();
      break;
    default:
      assertNever(notice);
  }
}

/** Lowers this thread's priority. Works only on Linux, where `setPriority` accepts a thread id. */
function lowerThreadPriority(): void {
  try {
    const thread = Number(readlinkSync('/proc/thread-self').split('/').at(-1));
    setPriority(thread, Math.min(OS_NICENESS_MAX, getPriority() + CHECKER_NICENESS));
  } catch {
    // Without the lower priority, checking merely takes more CPU time from the run.
  }
}

async function waitForNextPoll(): Promise<void> {
  wake = new AbortController();
  if (received.end === undefined) {
    await setTimeout(FILE_POLL_INTERVAL_MS, undefined, { signal: wake.signal }).catch(() => {});
  }
}

/** Runs the work in slices, handling messages and reporting progress in between. */
async function runInTimeSlices(work: Generator<unknown, void>): Promise<void> {
  let turnEnds = now() + YIELD_INTERVAL_NS;
  for (const _ of work) {
    if (interruption.signal.aborted) return;
    if (now() < turnEnds) continue;
    reportProgressIfDue();
    await setImmediate();
    turnEnds = now() + YIELD_INTERVAL_NS;
  }
}

const buffer = Buffer.allocUnsafe(READ_CHUNK_BYTES);

/** Reads the next chunk of the file. Returns true if more data may be available. */
function readNextChunk(file: number): boolean {
  const length = readSync(file, buffer, 0, READ_CHUNK_BYTES, null);
  judge.pushChunk(buffer.subarray(0, length));
  return length === READ_CHUNK_BYTES;
}

async function waitForFile(): Promise<number> {
  for (;;) {
    try {
      return openSync(path, 'r');
    } catch (error) {
      if (received.end !== undefined) throw error;
      await waitForNextPoll();
    }
  }
}

let countsAt = 0;

function reportProgressIfDue(): void {
  if (now() < countsAt) return;
  host.reportProgress({ type: 'counts', counts: judge.counts });
  countsAt = now() + PROGRESS_INTERVAL_NS;
}

async function checkGrowingHistory(file: number): Promise<void> {
  let nextCheckNs = 0;
  while (received.end === undefined) {
    const isBehind = readNextChunk(file);
    await runInTimeSlices(
      judge.checkFinishedKeys(isBehind ? KEY_BUDGET_WHEN_BEHIND_NS : KEY_BUDGET_NS),
    );
    if (isWatching && now() >= nextCheckNs) {
      await runInTimeSlices(judge.checkUnfinishedKeys());
      nextCheckNs = now() + OPEN_KEY_CHECK_INTERVAL_NS;
    } else if (isPreviewing && !isBehind && now() >= nextCheckNs) {
      const begin = now();
      await runInTimeSlices(judge.previewIdleKeys(() => now() - begin > PREVIEW.workNs));
      const restNs = PREVIEW.restToWorkRatio * (now() - begin);
      nextCheckNs = now() + Math.max(OPEN_KEY_CHECK_INTERVAL_NS, restNs);
    }
    reportProgressIfDue();
    if (isBehind) await setImmediate();
    else await waitForNextPoll();
  }
}

async function computeFinalVerdict(file: number): Promise<JudgeVerdict> {
  const { budgetNs, memoryBytesMax } = defined(
    received.end,
    'the final check began before the end of the history',
  );
  const { signal } = interruption;
  let leftNs = budgetNs;
  let isWhole = false;
  while (!signal.aborted) {
    isWhole = !readNextChunk(file);
    if (isWhole) break;
    const begin = now();
    await runInTimeSlices(judge.checkFinishedKeys(KEY_BUDGET_WHEN_BEHIND_NS));
    leftNs -= now() - begin;
    reportProgressIfDue();
    await setImmediate();
  }
  const options = { budgetNs: Math.max(0, leftNs), memoryBytesMax, now, signal, isWhole };
  return judge.finish(options);
}

host.serve(async () => {
  lowerThreadPriority();
  const file = await waitForFile();
  await checkGrowingHistory(file);
  const verdict = await computeFinalVerdict(file);
  closeSync(file);
  return verdict;
}, handleParentMessage);
