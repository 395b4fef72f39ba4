// The program of the thread that judges the transactions of a run.
import {
  checkTransactions,
  describeTransaction,
  ISOLATION_LEVELS,
  verifyCycle,
} from '../../../checker/index.ts';
import { historyEvents } from '../../histories/events.ts';
import { noTransactions, readTransactions } from '../../histories/transactions.ts';
import { assert } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { JudgeVerdict } from '../../rundir/verdict.ts';
import { Host } from '../../threads/host.ts';
import { BalanceCheck } from './balances.ts';
import type { IsolationThread } from './judge.ts';
import { type Findings, isolationVerdict, refutedBy } from './verdict.ts';

type Question = IsolationThread['question'];

/** The checker needs less than so many bytes of memory for each byte of a run's history. */
const MEMORY_PER_BYTE = 2;

const host = new Host<IsolationThread>();
const now = (): number => Math.round(performance.now() * MILLISECOND);

host.serve((task) => (task.by === 'balances' ? judgeBalances(task) : judgeDependencies(task)));

async function judgeBalances(task: Question): Promise<JudgeVerdict> {
  const begin = now();
  const check = new BalanceCheck();
  for await (const events of historyEvents(task.path)) for (const event of events) check.add(event);
  const findings = refutedBy(check.finish());
  const counts = { ...check.counts, torn: false, readNs: 0 };
  return isolationVerdict(task, { counts, findings, elapsedNs: now() - begin });
}

/** Judges as much of the history as fits into memory: an anomaly in its beginning is one of the whole. */
async function judgeDependencies(task: Question): Promise<JudgeVerdict> {
  const begin = now();
  const full = new AbortController();
  const { history, isTorn, isWhole } = await readTransactions(task.path, {
    signal: full.signal,
    onRead({ position }) {
      if (position * MEMORY_PER_BYTE > task.memoryBytesMax) full.abort();
    },
  });
  const read = now();
  const outcomes = [0, 0, 0];
  for (const outcome of history.outcome) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  const [completed = 0, crashed = 0, failed = 0] = outcomes;
  const counts = { completed, crashed, failed, torn: isTorn && isWhole, readNs: read - begin };
  host.report(counts);
  const judged = checkTransactions(history);
  if ('message' in judged) throw noTransactions(task.path, judged);
  const levels = ISOLATION_LEVELS.map((level) => [level, judged.levels[level] ?? 'unknown']);
  const findings: Findings = {
    levels: Object.fromEntries(levels) as Findings['levels'],
    strongest: judged.strongest,
    anomalies: judged.anomalies.map(({ name, refutes, transactions, sentences, count, cycle }) => {
      assert(cycle === undefined || verifyCycle(history, cycle) === undefined, 'a cycle replays');
      const told = transactions.map((row) => describeTransaction(history, row));
      return { name, breaks: refutes, transactions: told, sentences, count: count ?? null };
    }),
  };
  const cutShort = isWhole ? undefined : 'memory';
  return isolationVerdict(task, { counts, findings, elapsedNs: now() - read, cutShort });
}
