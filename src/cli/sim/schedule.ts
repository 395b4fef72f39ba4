import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { nemeses } from '../../../nemesis/index.ts';
import type { Json } from '../../../checker/index.ts';
import { nodeId } from '../../contracts/names.ts';
import {
  isSimulated,
  readScheduleFile,
  type ScheduledFault,
} from '../../harness/faults/schedule-file.ts';
import {
  drawScenario,
  readScenarioFile,
  type Scenario,
  scenarioOf,
} from '../../sim/search/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { readTextFile } from '../../results/text-file.ts';
import { usageError } from '../../lib/failure-message.ts';
import { SIM } from '../../experiments/run/clusters.ts';

/** Machines and clients of a schedule that does not say them are those of this seed. */
const SEED = '1';
const NODES_MIN = 3;
/** For what the last fault may bring about. */
const RECOVERY_NS = 10 * SECOND;

/**
 * Reads what `--schedule` names: a file that `gong sim` wrote, which holds all of a run, or the faults of a
 * `gong run`, in any of its forms.
 *
 * @throws UserError (`usage`)
 */
export function readSimSchedule(file: string): Scenario {
  if (!isOfRun(file)) return readScenarioFile(file);
  const { faults, recordedNs = 0 } = readScheduleFile(file);
  for (const fault of faults) refuseUnknown(fault);
  const ends = faults.map(({ atNs, durationNs }) => atNs + durationNs + RECOVERY_NS);
  const simTimeNs = Math.max(recordedNs, ...ends);
  const drawn = drawScenario(SEED, { nodes: nodesNamed(faults), simTimeNs });
  return scenarioOf(file, {
    ...drawn,
    faults: faults.map((fault, i) => ({
      atNs: fault.atNs,
      durationNs: fault.durationNs,
      seed: fault.seed ?? `${SEED}/schedule/${i}`,
      what: { type: 'nemesis', kind: fault.kind, shape: fault.shape, ...pinned(fault, drawn) },
    })),
  });
}

/** Whatever is nothing at all is missed as a scenario. */
function isOfRun(file: string): boolean {
  if (existsSync(path.join(file, 'manifest.json'))) return true;
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return false;
  const text = readTextFile(file);
  try {
    const value: unknown = JSON.parse(text);
    return (
      typeof value === 'object' && value !== null && !('profile' in value) && !isSimulated(value)
    );
  } catch {
    // A log has an object on each line.
    return /^\s*\{.*\}\s*\n\s*\{/.test(text);
  }
}

/** Nodes of a run are called n1, n2, …: there were at least as many as the highest number says. */
function nodesNamed(faults: readonly ScheduledFault[]): number {
  const named = JSON.stringify(faults.map(({ victims, value }) => [victims, value]));
  const numbers = [...named.matchAll(/\bn(\d+)\b/g)].map(([, number]) => Number(number));
  return Math.max(NODES_MIN, ...numbers);
}

/** What a fault hits, where the file says so. */
function pinned(
  { kind, shape, victims, value, seed = SEED }: ScheduledFault,
  { nodes }: Scenario,
): { readonly pinned?: { readonly victims: readonly string[]; readonly value: Json } } {
  if (victims === undefined) return {};
  const known = nemeses.get(kind)?.shapes.find((one) => one.shape === shape);
  const all = Array.from({ length: nodes }, (_, i) => nodeId(`n${i + 1}`));
  const said = value ?? known?.valueOn?.(victims.map(nodeId), all, makeRandom(seed));
  return said === undefined ? {} : { pinned: { victims, value: said } };
}

/** @throws UserError (`usage`, GONG-E196) for what happens to real nodes only */
function refuseUnknown({ place, kind, shape }: ScheduledFault): void {
  const nemesis = nemeses.get(kind);
  if (nemesis !== undefined && SIM.capabilities.has(nemesis.requires)) return;
  throw usageError({
    code: 'GONG-E196',
    what: `${place}: the simulator has no fault ${kind}:${shape}`,
    why:
      nemesis === undefined
        ? 'there is no such fault at all'
        : 'it is something that gong run does',
    fix: `remove it from the file; gong nemeses lists those with "sim"`,
  });
}
