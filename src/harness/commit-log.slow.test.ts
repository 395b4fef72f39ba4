import { expect, test } from 'vitest';
import type { IsolationLevel, Json } from '../../checker/index.ts';
import { bank } from '../../workloads/bank.ts';
import { listAppend, longFork, rwTransactions } from '../../workloads/isolation.ts';
import { txn } from '../../workloads/txn.ts';
import { isReadStep, parseSteps } from '../analysis/anomalies/committed-writes.ts';
import { assessViolations } from '../analysis/checks/diagnose.ts';
import { startRunJudge } from '../analysis/checks/index.ts';
import { chooseRunModelOrIsolation } from '../analysis/judge/interpretation.ts';
import type { Weakness } from '../contracts/anomaly.ts';
import type { Completion, Invocation } from '../contracts/client.ts';
import type { Workload } from '../contracts/workload.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { getOrCreate } from '../lib/get-or-create.ts';
import { runOnFakeStore } from './testing/fake-run.ts';

const LAG_NS = 400 * MILLISECOND;

/** Returns a serializable store whose read-only transactions lag, and which discards the writes after a time. */
function makeExecutor(hasLists: boolean, lastWriteNs: number) {
  const versions = new Map<string, { atNs: number; value: Json }[]>();
  return ({ key, value: input }: Invocation, nowNs: number): Completion => {
    const steps = parseSteps(input);
    const atNs = steps.every(isReadStep) ? nowNs - LAG_NS : nowNs;
    const own = new Map<string, Json>();
    const versionsOf = (name: string) => getOrCreate(versions, `${key} ${name}`, () => []);
    const read = (name: string): Json =>
      own.has(name)
        ? (own.get(name) ?? null)
        : (versionsOf(name).findLast((one) => one.atNs <= atNs)?.value ?? (hasLists ? [] : null));
    if (steps.some(({ type, name, value }) => type === 'if' && read(name) !== value))
      return { type: 'ok', value: input, applied: false };
    const results = steps.map((step) => {
      const { type, name, value } = step;
      if (!isReadStep(step)) own.set(name, hasLists ? [read(name), value].flat() : value);
      return [type, name, isReadStep(step) ? read(name) : value];
    });
    if (nowNs <= lastWriteNs)
      for (const [name, value] of own) versionsOf(name).push({ atNs, value });
    return { type: 'ok', value: results };
  };
}

/** Returns the kinds of the violations that no weakness excuses. */
async function listUnexcusedKinds(
  workload: Workload,
  level: IsolationLevel,
  { lastWriteNs = Infinity, weaknesses = [] as readonly Weakness[] },
): Promise<readonly string[]> {
  const settings = { model: workload.model, check: workload.check, isolation: level };
  const hasLevel = chooseRunModelOrIsolation(settings).type === 'isolation';
  const { paths } = await runOnFakeStore([], (store, clock) => {
    const execute = makeExecutor(workload.model === 'list-append', lastWriteNs);
    const invoke = async (invocation: Invocation): Promise<Completion> => {
      await clock.sleep(50 * MILLISECOND);
      return execute(invocation, clock.now());
    };
    const target = store.createFakeTarget();
    return {
      workload,
      isolation: hasLevel ? level : undefined,
      durationNs: 2 * SECOND,
      target: { ...target, connect: (...args) => ({ ...target.connect(...args), invoke }) },
    };
  });
  const budget = { budgetNs: 600 * SECOND, memoryBytesMax: 2 ** 31 };
  const options = { ...budget, isWatching: false, usesThreads: false, now: () => 0, note() {} };
  await using judge = startRunJudge(paths.history, settings, options);
  const documented = { hasWeakReads: weaknesses.length > 0, weaknesses };
  const verdict = await judge.verdict(budget);
  expect(verdict.valid).not.toBe('unknown');
  const { assessment } = await assessViolations(paths, verdict, documented, () => null, budget);
  return assessment.anomalies.filter(({ excusedBy }) => excusedBy === null).map(({ kind }) => kind);
}

const WORKLOADS = [listAppend, rwTransactions, longFork, bank, txn];
const LEVELS = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'serializable',
] as const;

test.each(WORKLOADS.flatMap((one) => LEVELS.map((level) => [one.name, level, one] as const)))(
  'the final reads of %s at %s may lag, but must reflect every committed write',
  async (_, level, workload) => {
    expect(await listUnexcusedKinds(workload, level, {})).toEqual([]);
    const lossy = { lastWriteNs: SECOND };
    expect(await listUnexcusedKinds(workload, level, lossy)).toContain('lost-write');
  },
);

test.each(WORKLOADS.map((one) => [one.name, one] as const))(
  'declared stale reads excuse the lag of %s at the levels with real time, but no loss',
  async (_, workload) => {
    const weaknesses: Weakness[] = [{ allows: ['stale-read'], note: 'replicas serve reads' }];
    for (const level of ['strong-snapshot-isolation', 'strict-serializable'] as const) {
      expect(await listUnexcusedKinds(workload, level, {})).not.toEqual([]);
      expect(await listUnexcusedKinds(workload, level, { weaknesses })).toEqual([]);
      const lossy = { weaknesses, lastWriteNs: SECOND };
      expect(await listUnexcusedKinds(workload, level, lossy)).not.toEqual([]);
    }
  },
);
