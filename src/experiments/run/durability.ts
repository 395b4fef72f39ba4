/** The sanity check that a run with an excused loss had something to lose. */
import { readRunEvidence } from '../../analysis/anomalies/classify.ts';
import { streamHistoryEvents } from '../../analysis/histories/events.ts';
import { findWindow, type LossWindow } from '../../analysis/losses/weakening.ts';
import { findLossWindows } from '../../analysis/losses/windows.ts';
import { deriveAllowance, type Permission } from '../../contracts/allowance.ts';
import type { GateResult } from '../../harness/gates/result.ts';
import { classifyOperation } from '../../harness/outage-watch.ts';
import { formatDuration } from '../../lib/duration.ts';
import { findLongestWindowNs, listExcusedLosses } from '../../plan/faults/quiet-time.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import { DURABILITY_GATE } from '../../results/excuses.ts';
import type { RunPaths } from '../../results/paths.ts';

export interface DurabilityResult {
  readonly gate?: GateResult;
  /** Why no write had to survive an event, if the options or the declaration ruled that out. */
  readonly untested?: string;
}

interface WindowOfLoss extends LossWindow {
  readonly loss: Permission;
}

/** Checks that some acknowledged write preceded an event, and lay in no window. Without an event, the result is empty. */
export async function checkDurability(
  plan: RunPlan,
  paths: Pick<RunPaths, 'history' | 'cluster'>,
): Promise<DurabilityResult> {
  const [sole] = plan.workloads;
  const { mutations } = sole.workload;
  // The loss of one invariant leaves the others to be checked.
  const losses = listExcusedLosses(sole, plan.inputs.flags).filter((one) => !one.invariant);
  if (losses.length === 0 || mutations.length === 0) return {};
  const strict = { hasWeakReads: false, permissions: [] };
  const run = await readRunEvidence(paths, { ...strict, allowance: deriveAllowance(strict) });
  const windows = losses
    .flatMap((loss) => findLossWindows(loss, run).map((window) => ({ ...window, loss })))
    // The faults of an audit excuse nothing.
    .filter(({ eventNs }) => eventNs < run.finalReadsNs);
  if (windows.length === 0) return {};
  if (await hasWriteAtRisk(paths.history, mutations, windows))
    return { gate: { gate: DURABILITY_GATE } };
  if (windows.some(({ loss }) => loss.windowNs === undefined))
    return { untested: 'the declared loss has no windowNs, so every earlier write may be lost' };
  const window = formatDuration(findLongestWindowNs(windows.map(({ loss }) => loss)) ?? 0);
  const fix =
    plan.inputs.flags.schedule === undefined
      ? 'increase --duration'
      : 'start the faults of --schedule later';
  if (!plan.hasRoomForQuietTime)
    return { untested: `no quiet time exceeded the loss window of ${window}; ${fix}` };
  const sentence =
    `expected a write that had to survive, but each one before the last event lay in a loss window of ${window}: ` +
    'check that the store accepts writes, and keeps its leader, before the first fault';
  return { gate: { gate: DURABILITY_GATE, sentence } };
}

/** Reads only up to the first such write, which normally is the first of the history. */
async function hasWriteAtRisk(
  history: string,
  mutations: readonly string[],
  all: readonly WindowOfLoss[],
): Promise<boolean> {
  const lastEventNs = all.reduce((ns, { eventNs }) => Math.max(ns, eventNs), 0);
  const coversAll = ({ loss, startNs, endNs }: WindowOfLoss): boolean =>
    loss.key === undefined && startNs <= 0 && endNs >= lastEventNs;
  if (all.some(coversAll)) return false;
  const invokedNs = new Map<unknown, number>();
  for await (const events of streamHistoryEvents(history)) {
    for (const event of events) {
      const { type, process, time: returnTime, f, key } = event;
      if (returnTime >= lastEventNs) return false;
      if (type === 'invoke') invokedNs.set(process, returnTime);
      if (type !== 'ok' || event.applied === false) continue;
      if (classifyOperation({ invocation: event }, mutations.includes(f)) !== 'write') continue;
      const windows = all.filter(({ loss }) => (loss.key ?? key) === key);
      const invokeTime = invokedNs.get(process) ?? returnTime;
      if (findWindow({ invokeTime, returnTime }, { windows }) === undefined) return true;
    }
  }
  return false;
}
