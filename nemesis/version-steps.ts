import type { NodeId } from '../src/contracts/names.ts';
import type { PlannedFault } from '../src/contracts/nemesis.ts';

/** Versions change within this share of a run. The rest of the run tests the new version. */
const UPGRADE_TIME_SHARE = 2 / 3;
/** A short run exceeds that share to fit this many steps. One step would hardly mix versions. */
const UPGRADE_STEPS_MIN = 2;

export function isVersionChangeStep({
  kind,
  shape,
}: Pick<PlannedFault, 'kind' | 'shape'>): boolean {
  return kind === 'rolling' && (shape === 'upgrade' || shape === 'downgrade');
}

/**
 * Turns the version steps of a generated plan into one upgrade, one downgrade, or both in turn.
 * Each has at most one step per node, evenly spread, so that other faults hit mixed versions.
 */
export function spreadVersionSteps(
  plan: readonly PlannedFault[],
  run: { readonly nodes: number; readonly durationNs: number },
): readonly PlannedFault[] {
  const drawn = plan.filter(isVersionChangeStep);
  const shapes = ['upgrade', 'downgrade'].filter((one) => drawn.some(({ shape }) => shape === one));
  const early = drawn.filter(
    ({ atNs }, i) =>
      i < UPGRADE_STEPS_MIN * shapes.length || atNs <= UPGRADE_TIME_SHARE * run.durationNs,
  );
  const spread = splitIntoChunks(early, run.nodes * shapes.length).flatMap((part) =>
    part.slice(-1),
  );
  const stepsByShape = splitIntoChunks(spread, shapes.length);
  return plan.flatMap((fault) => {
    if (!isVersionChangeStep(fault)) return [fault];
    const shape = shapes.find((_, i) => stepsByShape[i]?.includes(fault));
    return shape === undefined ? [] : [{ ...fault, shape, word: `${fault.kind}:${shape}` }];
  });
}

/**
 * Distributes all nodes over consecutive steps in one direction, and drops steps without a node.
 * Steps whose nodes a schedule names are unchanged.
 *
 * The first node is upgraded last and downgraded first: it is the primary in stores with a fixed
 * primary, and a replica must not be older than its primary.
 */
export function assignNodesToSteps(
  plan: readonly PlannedFault[],
  nodes: readonly NodeId[],
): readonly PlannedFault[] {
  const rounds: PlannedFault[][] = [];
  for (const step of plan.filter((one) => isVersionChangeStep(one) && one.resolved === undefined)) {
    const last = rounds.at(-1);
    if (last?.[0]?.shape === step.shape) last.push(step);
    else rounds.push([step]);
  }
  return plan.flatMap((fault) => {
    const round = rounds.find((steps) => steps.includes(fault));
    if (round === undefined) return [fault];
    const order = fault.shape === 'upgrade' ? nodes.toReversed() : nodes;
    const assigned = splitIntoChunks(order, round.length)[round.indexOf(fault)];
    return assigned === undefined ? [] : [{ ...fault, assigned }];
  });
}

/** Returns whether another fault occurs between two version steps in the same direction. */
export function hasFaultDuringMixedVersions(plan: readonly PlannedFault[]): boolean {
  const steps = plan.filter(isVersionChangeStep);
  return steps.some((step, i) => {
    const next = steps[i + 1];
    return next?.shape === step.shape && plan.indexOf(next) > plan.indexOf(step) + 1;
  });
}

/** Splits a list into at most `partsMax` non-empty chunks of nearly equal length. */
function splitIntoChunks<T>(items: readonly T[], partsMax: number): readonly (readonly T[])[] {
  const parts = Math.min(partsMax, items.length);
  const startOf = (part: number): number => Math.floor((part * items.length) / parts);
  return Array.from({ length: parts }, (_, i) => items.slice(startOf(i), startOf(i + 1)));
}
