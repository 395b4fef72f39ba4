// Checks one drawn history in a fresh process, and prints a `Measurement` as JSON.
import {
  decideKey,
  modelOf,
  pair,
  partition,
  Table,
  type Counterexample,
  type KeyVerdict,
  type Model,
  type Operation,
} from '../../../../checker/index.ts';
import { replayCounterexample, verifyCounterexample } from '../../../../checker/internal.ts';
import { SECOND } from '../../../lib/duration.ts';
import { simulateHistory, type SimulationOptions } from '../checker/custom/simulate.ts';
import { loadSubject } from '../checker/custom/subjects.ts';

export interface DrawnHistory {
  readonly model: string;
  readonly options: SimulationOptions;
  readonly seed: number;
}

export interface Measurement {
  readonly isDecided: boolean;
  /** The CPU time without startup and reading: until the verdict, and with its evidence. */
  readonly verdictSeconds: number;
  readonly wholeSeconds: number;
  readonly counterexample?: {
    readonly listed: number;
    readonly strong: number;
    readonly unlisted: number;
    readonly states: number;
    readonly isMinimal: boolean;
    readonly defect: string | undefined;
  };
}

const VERDICT_BUDGET_NS = 10 * SECOND;
/** Verifying the start states of a longer key would dominate the time of the benchmark. */
const VERIFIED_START_OPS_MAX = 2_000;

function readCpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** With this clock, other load does not change the verdicts. A system call per reading would be slow. */
function createCpuClock(): () => number {
  let [seconds, readAtMs] = [0, -Infinity];
  return () => {
    if (performance.now() > readAtMs + 50)
      [seconds, readAtMs] = [readCpuSeconds(), performance.now()];
    return seconds * SECOND;
  };
}

function verify(
  history: readonly Operation[],
  model: Model,
  counterexample: Counterexample,
): string | undefined {
  if (history.length <= VERIFIED_START_OPS_MAX)
    return verifyCounterexample(history, model, counterexample);
  const replay = replayCounterexample(Table.of(history), model, counterexample);
  let step = replay.next();
  while (step.done !== true) step = replay.next();
  return step.value.isProof ? undefined : step.value.defect;
}

async function measure({ model: name, options, seed }: DrawnHistory): Promise<Measurement> {
  const subject = await loadSubject(name);
  const paired = pair([...simulateHistory(subject, options, seed)]);
  if (!paired.ok) throw new Error(paired.error.message);
  const model = modelOf(subject.model);
  const keys = [...partition(paired.history.operations).values()];
  const now = createCpuClock();
  const begin = readCpuSeconds();
  const budget = { now, deadlineNs: now() + VERDICT_BUDGET_NS, memoryBytesMax: 2 ** 31 };
  let evidenceSeconds = 0;
  let failed: (KeyVerdict & { valid: false; history: readonly Operation[] }) | undefined;
  for (const history of keys) {
    const check = decideKey(history, model, budget);
    let refutedAt: number | undefined;
    let step = check.next();
    for (; step.done !== true; step = check.next()) {
      if (step.value !== 'refuted') continue;
      refutedAt = readCpuSeconds();
      budget.deadlineNs += VERDICT_BUDGET_NS;
    }
    if (refutedAt !== undefined) evidenceSeconds += readCpuSeconds() - refutedAt;
    if (step.value.valid === false) failed = { ...step.value, history };
  }
  const wholeSeconds = readCpuSeconds() - begin;
  const verdictSeconds = wholeSeconds - evidenceSeconds;
  const common = { isDecided: failed !== undefined, verdictSeconds, wholeSeconds };
  if (failed?.counterexample === undefined) return common;
  const { operations, start, isMinimal } = failed.counterexample;
  const counterexample = {
    listed: operations.length,
    strong: operations.filter(({ isWeak }) => !isWeak).length,
    unlisted: start?.unlisted ?? 0,
    states: new Set(start?.cases.map(({ state }) => JSON.stringify(state))).size,
    isMinimal,
    defect: verify(failed.history, model, failed.counterexample),
  };
  return { ...common, counterexample };
}

process.stdout.write(JSON.stringify(await measure(JSON.parse(process.argv[2] ?? ''))));
