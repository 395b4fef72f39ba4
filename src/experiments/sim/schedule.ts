import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { nemeses } from '../../../nemesis/index.ts';
import type { Json } from '../../../checker/index.ts';
import { nodeId } from '../../contracts/names.ts';
import {
  isSimulatedSchedule,
  readScheduleFile,
  type ScheduledFault,
} from '../../harness/faults/schedule-file.ts';
import {
  drawScenario,
  readScenarioFile,
  type Scenario,
  validateScenario,
} from '../../sim/search/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { readTextFile } from '../../results/text-file.ts';
import { usageError } from '../../lib/failure-message.ts';
import { SIMULATED_CLUSTER_KIND } from '../../plan/cluster-kinds/simulated.ts';

/** The seed that supplies the machines and clients for a schedule that has only faults. */
const DEFAULT_SCENARIO_SEED = '1';
const NODE_COUNT_MIN = 3;
/** The time that a run continues after its last fault, to observe the consequences. */
const POST_FAULT_RECOVERY_NS = 10 * SECOND;

/**
 * Reads a `--schedule` file: either a complete scenario written by `gong sim`, or the faults of a
 * `gong run` in any supported format.
 *
 * @throws UserError (`usage`)
 */
export function readSimSchedule(file: string): Scenario {
  if (!isGongRunSchedule(file)) return readScenarioFile(file);
  const { faults, recordedNs = 0 } = readScheduleFile(file);
  for (const fault of faults) requireSimulatedFault(fault);
  const ends = faults.map(({ atNs, durationNs }) => atNs + durationNs + POST_FAULT_RECOVERY_NS);
  const simTimeNs = Math.max(recordedNs, ...ends);
  const drawn = drawScenario(DEFAULT_SCENARIO_SEED, { nodes: inferClusterSize(faults), simTimeNs });
  return validateScenario(file, {
    ...drawn,
    faults: faults.map((fault, i) => ({
      atNs: fault.atNs,
      durationNs: fault.durationNs,
      seed: fault.seed ?? `${DEFAULT_SCENARIO_SEED}/schedule/${i}`,
      what: {
        type: 'nemesis',
        kind: fault.kind,
        shape: fault.shape,
        ...pinFaultVictims(fault, drawn),
      },
    })),
  });
}

/** Returns whether the path exists and holds the faults of a `gong run`. */
function isGongRunSchedule(file: string): boolean {
  if (existsSync(path.join(file, 'manifest.json'))) return true;
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return false;
  const text = readTextFile(file);
  try {
    const value: unknown = JSON.parse(text);
    return (
      typeof value === 'object' &&
      value !== null &&
      !('profile' in value) &&
      !isSimulatedSchedule(value)
    );
  } catch {
    // A log such as cluster.jsonl has one object per line.
    return /^\s*\{.*\}\s*\n\s*\{/.test(text);
  }
}

/** Infers the cluster size from the highest node name (n1, n2, …) in the faults. */
function inferClusterSize(faults: readonly ScheduledFault[]): number {
  const named = JSON.stringify(faults.map(({ victims, value }) => [victims, value]));
  const numbers = [...named.matchAll(/\bn(\d+)\b/g)].map(([, number]) => Number(number));
  return Math.max(NODE_COUNT_MIN, ...numbers);
}

/** Returns the fixed victims and value of a fault, if the file names victims. */
function pinFaultVictims(
  { kind, shape, victims, value, seed = DEFAULT_SCENARIO_SEED }: ScheduledFault,
  { nodes }: Scenario,
): { readonly pinned?: { readonly victims: readonly string[]; readonly value: Json } } {
  if (victims === undefined) return {};
  const known = nemeses.get(kind)?.shapes.find((one) => one.shape === shape);
  const all = Array.from({ length: nodes }, (_, i) => nodeId(`n${i + 1}`));
  const resolvedValue =
    value ?? known?.valueForVictims?.(victims.map(nodeId), all, makeRandom(seed));
  return resolvedValue === undefined ? {} : { pinned: { victims, value: resolvedValue } };
}

/** @throws UserError (`usage`, GONG-E196) if the simulator does not support the fault */
function requireSimulatedFault({ location, kind, shape }: ScheduledFault): void {
  const nemesis = nemeses.get(kind);
  const { capabilities, unsupportedFaults } = SIMULATED_CLUSTER_KIND;
  const isRefused = unsupportedFaults?.has(`${kind}:${shape}`) === true;
  if (nemesis !== undefined && capabilities.has(nemesis.requires) && !isRefused) return;
  throw usageError({
    code: 'GONG-E196',
    what: `${location}: the simulator does not support the fault ${kind}:${shape}`,
    why: nemesis === undefined ? 'there is no such fault' : 'only gong run can inject this fault',
    fix: 'remove the fault from the schedule file; gong nemeses marks the supported faults with "sim"',
  });
}
