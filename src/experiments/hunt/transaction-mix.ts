/** The settings of the transactions in a trial. */
import { STEP_SHARE_SETTINGS, WAIT_MS_SETTING } from '../../contracts/transaction-steps.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { WorkloadPlan } from '../../plan/workloads.ts';

/**
 * `commits` keeps many transactions in the middle of their commit, for a crash to interrupt. `reads` observes
 * the few that commit. `conflicts` lets many busy clients contend for the keys.
 */
export type TransactionMix = 'commits' | 'reads' | 'conflicts' | 'any';

/** The values that a trial may draw for each setting. A classic trial takes the first. */
type Choices = Readonly<Record<string, readonly number[]>>;

/** A waiting transaction may hold locks, so that frequent waits would stall a correct store. */
const STEPS: Choices = {
  rangeShare: [0.2, 0, 0.2, 0.5],
  waitShare: [0.02, 0, 0.01],
  followShare: [0.15, 0, 0.3],
};
const MIXES: Readonly<Record<TransactionMix, Choices>> = {
  // Each conflict, read and wait would take a client out of its commit.
  commits: { keys: [1024], keyWrites: [32], readShare: [0.05] },
  // Slow transactions commit only if they are short and rarely conflict.
  reads: {
    ...STEPS,
    followShare: [0.75, 0.5],
    keys: [256, 32],
    keyWrites: [32, 4],
    readShare: [0.3],
    length: [3, 2, 4],
  },
  // On fewer keys the clients abort each other, so that a fault interrupts hardly any commit.
  conflicts: { ...STEPS, keys: [32, 8] },
  any: STEPS,
};
/** Half of the operation timeout limits each wait, so only patient clients wait this long. */
const WAIT_MS_MAX = 4000;

type Member = Pick<WorkloadPlan, 'promise' | 'workload'>;

/**
 * Draws the values of `--set` that the workloads accept, and that need no step which the target lacks.
 *
 * @param isClassic - whether a scenario of the trial has its first turn
 */
export function drawTransactionSettings(
  members: readonly Member[],
  { mix, isClassic }: { readonly mix: TransactionMix; readonly isClassic: boolean },
  random: SeededRandomGenerator,
): Readonly<Record<string, string>> {
  const { model, writesSeveralKeys = false } = members[0]?.workload ?? {};
  const choices = MIXES[model === 'list-append' && writesSeveralKeys ? mix : 'any'];
  const settings: Record<string, string> = {};
  for (const [name, values] of Object.entries(choices)) {
    const drawn = (isClassic ? values[0] : random.pick(values)) ?? 0;
    const value = Math.min(drawn, findLimit(members, name));
    if (value === 0) continue;
    settings[`workload.${name}`] = String(value);
    if (name === STEP_SHARE_SETTINGS.wait.name)
      settings[`workload.${WAIT_MS_SETTING.name}`] = String(WAIT_MS_MAX);
  }
  return settings;
}

/** Returns the largest value that all workloads with the setting accept, or 0 if it cannot be set. */
function findLimit(members: readonly Member[], name: string): number {
  const [step] = Object.entries(STEP_SHARE_SETTINGS).find(([, one]) => one.name === name) ?? [];
  const limits = members.flatMap(({ promise, workload }) => {
    const setting = workload.settings?.find((one) => one.name === name);
    const isDeclared = step === undefined || promise.steps?.some((one) => one === step) === true;
    return setting === undefined ? [] : isDeclared ? setting.max : 0;
  });
  return limits.length === 0 ? 0 : Math.min(...limits);
}
