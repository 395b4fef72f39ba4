// The program of the thread that judges the transactions of a run.
import { judgeIsolation } from '../../../checker/index.ts';
import { historyEvents } from '../../histories/events.ts';
import { noTransactions, readTransactions } from '../../histories/transactions.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { JudgeVerdict } from '../../rundir/verdict.ts';
import { Host } from '../../threads/host.ts';
import { BalanceCheck } from './balances.ts';
import type { IsolationThread } from './judge.ts';
import { isolationVerdict, partialVerdict } from './verdict.ts';

type Question = IsolationThread['question'];

/** The checker needs about so many bytes of memory for each byte of a run's history. */
const MEMORY_PER_BYTE = { lists: 2, registers: 4 };

const host = new Host<IsolationThread>();
const now = (): number => Math.round(performance.now() * MILLISECOND);

host.serve((task) => (task.by === 'balances' ? judgeBalances(task) : judgeDependencies(task)));

async function judgeBalances(task: Question): Promise<JudgeVerdict> {
  const begin = now();
  const check = new BalanceCheck();
  for await (const events of historyEvents(task.path)) for (const event of events) check.add(event);
  return isolationVerdict(task, check.finish(task.isolation), { elapsedNs: now() - begin });
}

/** Judges as much of the history as fits into memory: an anomaly in its beginning is one of the whole. */
async function judgeDependencies(task: Question): Promise<JudgeVerdict> {
  const begin = now();
  const perByte = MEMORY_PER_BYTE[task.model === 'list-append' ? 'lists' : 'registers'];
  const full = new AbortController();
  const { history, isTorn, isWhole } = await readTransactions(task.path, {
    signal: full.signal,
    onRead({ position }) {
      if (position * perByte > task.memoryBytesMax) full.abort();
    },
  });
  const read = now();
  const outcomes = [0, 0, 0];
  for (const outcome of history.outcome) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  const [completed = 0, crashed = 0, failed = 0] = outcomes;
  host.report({ completed, crashed, failed });
  const result = judgeIsolation(history, task.isolation, {
    isOver: () => now() > read + task.budgetNs,
  });
  if ('message' in result) throw noTransactions(task.path, result);
  const times = { readNs: read - begin, elapsedNs: now() - read };
  return isWhole
    ? isolationVerdict(task, result, { ...times, torn: isTorn })
    : partialVerdict(task, result, { ...times, reason: 'memory' });
}
