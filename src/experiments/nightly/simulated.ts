import { createHash } from 'node:crypto';
import type { SuiteConfig } from './config/config.ts';
import type { Cell } from './cells.ts';

/** Of each seed; less where a night has little time. */
const SEED_S = 60;
const SEED_S_MIN = 10;
/** A run is to take about as long as others do: seconds, not minutes. */
const SEEDS_PER_RUN_MAX = 10;
/** Where nobody says how much is simulated: so many times as long as the night. It takes a tenth of it, or less. */
const TIMES_BUDGET = 5;
/** Simulated seconds in each real one, on a slow machine. */
const SPEED = 40;
/** Seeds for a planted bug, which the first ones mostly find. */
export const CONTROL_SEEDS = 100;

/** How much of a simulated combination one night runs. */
export interface SimulatedAmount {
  readonly runs: number;
  readonly seedsPerRun: number;
}

/**
 * Combinations that run in simulated time, where the suite has the reference node: one for each workload.
 *
 * @param amountS - of simulated time in a night, for all together
 * @param known - workloads that can be simulated
 */
export function simulatedCells(
  suite: SuiteConfig,
  amountS: number,
  known: readonly string[],
): readonly Cell[] {
  const raft = targetsOf(suite).find(({ target }) => target === 'raft');
  if (raft === undefined || amountS === 0) return [];
  const workloads = known.filter((name) => suite.workloads?.includes(name) ?? true);
  const shareS = Math.round(amountS / workloads.length);
  const seedS = Math.max(SEED_S_MIN, Math.min(SEED_S, shareS));
  const seeds = Math.max(1, Math.round(shareS / SEED_S));
  const runs = Math.ceil(seeds / SEEDS_PER_RUN_MAX);
  const name = raft.name ?? raft.target;
  return workloads.map((workload) => ({
    id: `${name} ${workload} simulated`,
    target: `${name} simulated`,
    options: { simTime: `${seedS}s`, workload },
    simulated: { runs, seedsPerRun: Math.ceil(seeds / runs) },
  }));
}

/** @returns whether the suite asks for simulated time that nothing of it can have */
export function isSimulatedInVain(suite: SuiteConfig): boolean {
  const isAsked = typeof suite.simulated === 'string';
  return isAsked && !targetsOf(suite).some(({ target }) => target === 'raft');
}

function targetsOf({ targets = ['raft'] }: SuiteConfig): readonly {
  readonly target: string;
  readonly name?: string | undefined;
}[] {
  return targets.map((entry) => (typeof entry === 'string' ? { target: entry } : entry));
}

/** Simulated seconds of a night for which the suite names none. */
export function usualAmountS(budgetS: number): number {
  return TIMES_BUDGET * budgetS;
}

/**
 * The seeds of one night for a simulated combination, as `--seeds` takes them: a range for each run. They depend on nothing
 * else, so that several machines do together what one would have done.
 *
 * @param night - the same on all machines of a night
 */
export function seedRanges({ id, simulated }: Cell, night: string): readonly string[] {
  if (simulated === undefined) return [];
  const { runs, seedsPerRun } = simulated;
  const first = numberFrom(`${night} ${id}`);
  return Array.from({ length: runs }, (_, run) => rangeOf(first + run * seedsPerRun, seedsPerRun));
}

/** Seeds to look for a planted bug with. */
export function controlRange(seed: string): string {
  return rangeOf(numberFrom(seed), CONTROL_SEEDS);
}

function rangeOf(first: number, count: number): string {
  return `${first}..${first + count - 1}`;
}

/** At most 12 digits: `--seeds` takes 15. */
function numberFrom(text: string): number {
  return Number.parseInt(createHash('sha256').update(text).digest('hex').slice(0, 9), 16) + 1;
}

/** What one run takes about, in seconds of real time. */
export function secondsSimulated({ seedsPerRun }: SimulatedAmount): number {
  return Math.ceil((seedsPerRun * SEED_S) / SPEED) + 2;
}
