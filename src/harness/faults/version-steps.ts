import type { NodeId } from '../../contracts/names.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';

/** Versions change within this share of a run. The rest tests the result. */
const CHANGING_SHARE = 2 / 3;
/** A short run goes past that share for so many steps: with a single one, versions are hardly ever mixed. */
const STEPS_MIN = 2;

/** Whether a fault gives nodes another version. */
export function isVersionStep({ kind, shape }: Pick<PlannedFault, 'kind' | 'shape'>): boolean {
  return kind === 'rolling' && (shape === 'upgrade' || shape === 'downgrade');
}

/**
 * Makes one upgrade, one downgrade, or one after the other, out of the steps that a plan has drawn. Each keeps
 * one step per node at most, evenly spread, so that the other faults meet a cluster of mixed versions.
 */
export function spreadVersionSteps(
  plan: readonly PlannedFault[],
  run: { readonly nodes: number; readonly durationNs: number },
): readonly PlannedFault[] {
  const drawn = plan.filter(isVersionStep);
  const shapes = ['upgrade', 'downgrade'].filter((one) => drawn.some(({ shape }) => shape === one));
  const early = drawn.filter(
    ({ atNs }, i) => i < STEPS_MIN * shapes.length || atNs <= CHANGING_SHARE * run.durationNs,
  );
  const spread = divide(early, run.nodes * shapes.length).flatMap((part) => part.slice(-1));
  const stepsByShape = divide(spread, shapes.length);
  return plan.flatMap((fault) => {
    if (!isVersionStep(fault)) return [fault];
    const shape = shapes.find((_, i) => stepsByShape[i]?.includes(fault));
    return shape === undefined ? [] : [{ ...fault, shape, word: `${fault.kind}:${shape}` }];
  });
}

/**
 * Shares all nodes out among consecutive steps of one direction. A step for which no node is left is dropped.
 * Steps whose nodes a schedule names stay as they are.
 *
 * The first node is upgraded last and downgraded first: where a store has a fixed primary it is that one, and
 * a replica must not be older than its primary.
 */
export function assignNodes(
  plan: readonly PlannedFault[],
  nodes: readonly NodeId[],
): readonly PlannedFault[] {
  const rounds: PlannedFault[][] = [];
  for (const step of plan.filter((one) => isVersionStep(one) && one.resolved === undefined)) {
    const last = rounds.at(-1);
    if (last?.[0]?.shape === step.shape) last.push(step);
    else rounds.push([step]);
  }
  return plan.flatMap((fault) => {
    const round = rounds.find((steps) => steps.includes(fault));
    if (round === undefined) return [fault];
    const order = fault.shape === 'upgrade' ? nodes.toReversed() : nodes;
    const assigned = divide(order, round.length)[round.indexOf(fault)];
    return assigned === undefined ? [] : [{ ...fault, assigned }];
  });
}

/** Whether another fault comes between two steps of one direction. */
export function meetsMixedVersions(plan: readonly PlannedFault[]): boolean {
  const steps = plan.filter(isVersionStep);
  return steps.some((step, i) => {
    const next = steps[i + 1];
    return next?.shape === step.shape && plan.indexOf(next) > plan.indexOf(step) + 1;
  });
}

/** Cuts a list into parts of nearly equal length, none of them empty. */
function divide<T>(items: readonly T[], partsMax: number): readonly (readonly T[])[] {
  const parts = Math.min(partsMax, items.length);
  const startOf = (part: number): number => Math.floor((part * items.length) / parts);
  return Array.from({ length: parts }, (_, i) => items.slice(startOf(i), startOf(i + 1)));
}
