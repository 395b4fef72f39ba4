import { lookUpShape, nemeses } from '../../../nemesis/index.ts';
import type { StorageSetup } from '../../clusters/storage/protocol.ts';
import { findFilterProblem, findShortWriteProblem } from '../../clusters/native/support.ts';
import { listEffects } from '../../contracts/fault-effects.ts';
import type { Nemesis, NemesisShape, PlannedFault } from '../../contracts/nemesis.ts';
import { SITE_MOMENTS } from '../../contracts/storage.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { LaunchPlan } from './kind.ts';

/** A crash in the first start follows up to this many file operations, and mostly few. */
const FIRST_START_OPERATIONS_MAX = 100;

/** Returns whether a cluster kind injects the shape through the system call filter. */
export type FilterUse = (nemesis: Nemesis, shape: NemesisShape) => boolean;

export const isPowerFailure: FilterUse = (nemesis, shape) =>
  nemesis.requires === 'disks' && listEffects(nemesis, shape).includes('may-lose-unsynced-data');

/** The filter is the only mechanism for storage faults on plain processes. */
export const isStorageFault: FilterUse = ({ requires }) =>
  requires === 'disks' || requires === 'storage';

export const isClockFault: FilterUse = ({ requires }) => requires === 'clocks';

export function hasPlannedFault(plan: readonly PlannedFault[], isWanted: FilterUse): boolean {
  return plan.some((fault) => {
    const [nemesis, shape] = [nemeses.get(fault.kind), lookUpShape(fault)];
    return nemesis !== undefined && shape !== undefined && isWanted(nemesis, shape);
  });
}

/** Returns undefined if no planned fault needs the filter, which slows the nodes down. */
export function planStorageSetup(
  { faults: { planned: plan }, system: { storageModel } }: LaunchPlan,
  usesFilter: FilterUse,
): StorageSetup | undefined {
  if (!hasPlannedFault(plan, usesFilter)) return undefined;
  const model = hasPlannedFault(plan, isPowerFailure) ? storageModel : undefined;
  const fault = plan.find((one) => lookUpShape(one)?.isBeforeLoad === true);
  const node = fault?.resolved?.victims[0];
  if (fault === undefined || node === undefined) return { model };
  const random = makeRandom(fault.seed).fork('site');
  const passes = fault.point ? 0 : Math.floor(FIRST_START_OPERATIONS_MAX ** random.float()) - 1;
  const trap = { only: fault.point, skipped: [], moments: random.shuffle(SITE_MOMENTS), passes };
  return { model, firstStart: { node, trap } };
}

/** Returns entries of `unsupportedFaults`: a kind if all its shapes match, and else the shapes. */
export function listFaultsAsUnsupported(
  isUnsupported: FilterUse,
  why: string,
): readonly (readonly [string, string])[] {
  return [...nemeses.values()].flatMap((nemesis) => {
    const { kind, shapes } = nemesis;
    const some = shapes.filter((shape) => isUnsupported(nemesis, shape));
    const isWholeKind = some.length > 0 && some.length === shapes.length;
    const names = isWholeKind ? [kind] : some.map(({ shape }) => `${kind}:${shape}`);
    return names.map((name) => [name, why] as const);
  });
}

/** The entries of `unsupportedFaults` for every kind of cluster without link proxies. */
export const FAULTS_OF_LINK_PROXIES: readonly (readonly [string, string])[] =
  listFaultsAsUnsupported(
    (_, { needsLinkProxies }) => needsLinkProxies === true,
    'Gong disturbs single connections only in the link proxies of --cluster local',
  );

/** Returns the faults that this machine cannot inject, because the filter or the tracer does not work here. */
export function probeFilteredFaults(usesFilter: FilterUse): readonly (readonly [string, string])[] {
  const isShortWrite: FilterUse = (nemesis, shape) =>
    usesFilter(nemesis, shape) && shape.shape.startsWith('short-write');
  const problems = [
    [findFilterProblem(false), usesFilter],
    [findShortWriteProblem(), isShortWrite],
    [findFilterProblem(false, 'clock'), isClockFault],
  ] as const;
  return problems.flatMap(([problem, isUsed]) => {
    return problem === undefined
      ? []
      : listFaultsAsUnsupported(isUsed, `${problem.why} (try ${problem.fix})`);
  });
}
