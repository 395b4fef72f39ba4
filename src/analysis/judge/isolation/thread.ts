// The worker thread that checks the transactions of a run.
import { streamHistoryEvents } from '../../histories/events.ts';
import { RewindableHistoryInput } from '../../histories/input.ts';
import { readTransactions } from '../../histories/transactions.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import { AnalysisBudget, type StopReason } from '../analysis-budget.ts';
import { BankIsolationChecker } from './balances.ts';
import { checkIsolationLevels } from './decide.ts';
import type { IsolationThreadProtocol } from './judge.ts';
import { isolationVerdict, partialVerdict } from './verdict.ts';

type IsolationRequest = IsolationThreadProtocol['question'];

/** The approximate memory that the checker needs per byte of history file. */
const MEMORY_PER_HISTORY_BYTE = { lists: 2, registers: 4 };

const host = new WorkerRequestServer<IsolationThreadProtocol>();
const now = (): number => Math.round(performance.now() * MILLISECOND);

host.serve((task) => (task.by === 'balances' ? judgeBalances(task) : judgeDependencyGraph(task)));

async function judgeBalances(task: IsolationRequest): Promise<JudgeVerdict> {
  const begin = now();
  const check = new BankIsolationChecker();
  const allowance = new AnalysisBudget({ ...task, isMemoryShared: true });
  for await (const events of streamHistoryEvents(task.path)) {
    for (const event of events) check.addEvent(event);
    const reason = allowance.findStopReason();
    if (reason === undefined) continue;
    return partialVerdict(task, check.finish(task), { elapsedNs: now() - begin, reason });
  }
  return isolationVerdict(task, check.finish(task), { elapsedNs: now() - begin });
}

/** Checks the longest prefix that fits in memory; its anomalies are also the history's. */
async function judgeDependencyGraph(task: IsolationRequest): Promise<JudgeVerdict> {
  const begin = now();
  const perByte = MEMORY_PER_HISTORY_BYTE[task.model === 'list-append' ? 'lists' : 'registers'];
  const full = new AbortController();
  const allowance = new AnalysisBudget({ ...task, isMemoryShared: true });
  await using input = await RewindableHistoryInput.open(task.path);
  const { history, isTorn, isWhole } = await readTransactions(input, {
    signal: full.signal,
    onRead({ position }) {
      const reason =
        position * perByte > task.memoryBytesMax ? 'memory' : allowance.findStopReason();
      if (reason !== undefined) full.abort(reason);
    },
  });
  allowance.recordReadTime();
  const read = now();
  const outcomes = [0, 0, 0];
  for (const outcome of history.outcome) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  const [completed = 0, crashed = 0, failed = 0] = outcomes;
  host.reportProgress({ completed, crashed, failed });
  const { result } = await checkIsolationLevels(task.path, history, task, allowance);
  const times = { readNs: read - begin, elapsedNs: now() - read };
  return isWhole
    ? isolationVerdict(task, result, { ...times, torn: isTorn })
    : partialVerdict(task, result, { ...times, reason: full.signal.reason as StopReason });
}
