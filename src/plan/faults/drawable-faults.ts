import { CUSTOM_FAULT_SHAPE } from '../../../nemesis/custom.ts';
import { disconnect } from '../../../nemesis/disconnect.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { partition } from '../../../nemesis/partition.ts';
import { reset } from '../../../nemesis/reset.ts';
import { slow } from '../../../nemesis/slow.ts';
import { wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import { listEffects } from '../../contracts/fault-effects.ts';
import { selectNemeses } from '../../harness/faults/selection.ts';
import { UserError } from '../../lib/user-error.ts';
import { DEFAULT_SURVIVED_FAULTS, type SystemUnderTest } from '../system.ts';
import { dropUnsupportedShapes, adaptShapesToTarget, requireKnownRoles } from './usable-faults.ts';
import type { Nemesis } from '../../contracts/nemesis.ts';
import type { FaultPlan } from './fault-plan.ts';
import type { WorkloadPlan } from '../workloads.ts';

/** A shape that the target survives. */
export interface DrawableFault extends Pick<Nemesis, 'kind' | 'requires' | 'effects'> {
  readonly shape: string;
  readonly hitsLeader: boolean;
  /** True if only some shapes of the kind are allowed. Two of them could add up to another. */
  readonly isRestricted: boolean;
  /** `NemesisShape` documents these two fields. */
  readonly countsAs?: string;
  readonly isBeforeLoad?: boolean;
}

export const isPartition = ({ effects }: DrawableFault): boolean => effects.includes('cuts-links');

/** A run with membership faults gets this many spare nodes by default. */
const ASSUMED_SPARES = 2;

/** The parts of a plan that decide which faults a search may draw. */
export interface FaultContext {
  readonly system: SystemUnderTest;
  readonly faults: Pick<FaultPlan, 'nemeses'>;
  readonly workloads: readonly Pick<WorkloadPlan, 'promise' | 'workload'>[];
}

/**
 * Lists the shapes that a search may draw.
 *
 * @param named - the value of `--nemesis`. By default, the faults that the target survives or
 *   declares, as far as the cluster supports them
 * @throws UserError (`usage`) if a named fault is unknown or unsupported
 */
export function listDrawableFaults(
  plan: FaultContext,
  named?: string,
  spares: number = ASSUMED_SPARES,
): readonly DrawableFault[] {
  const { system } = plan;
  const { target, capabilities, nodes } = system;
  const select = (specs: string): readonly DrawableFault[] => {
    const usable = adaptShapesToTarget(
      target,
      dropUnsupportedShapes(system, plan.faults.nemeses, specs),
      specs,
    );
    return selectNemeses({
      specs,
      nemeses: usable,
      capabilities,
      nodes,
      spares,
      isForHunt: true,
    }).flatMap(({ spec, nemesis, shapes }) =>
      shapes.map((one) => ({
        kind: nemesis.kind,
        shape: one.shape,
        requires: nemesis.requires,
        effects: listEffects(nemesis, one),
        hitsLeader: one.hitsLeader,
        isRestricted:
          spec !== nemesis.kind &&
          one.shape !== CUSTOM_FAULT_SHAPE.shape &&
          one.impliesKind !== true,
        ...(one.countsAs !== undefined && { countsAs: one.countsAs }),
        ...(one.isBeforeLoad === true && { isBeforeLoad: true }),
      })),
    );
  };
  if (named !== undefined) {
    const faults = select(named);
    requireKnownRoles(system, faults);
    return faults;
  }
  const { startsNodes, injectsOnlyNamedFaults } = system.clusterKind;
  if (!startsNodes || injectsOnlyNamedFaults === true) return [];
  const survived = listSurvivedFaults(plan);
  const declared = Object.keys(target.faults ?? {}).filter((kind) => !namesKind(survived, kind));
  return [...survived, ...declared].flatMap((spec) => {
    try {
      return select(spec);
    } catch (error) {
      if (error instanceof UserError) return [];
      throw error;
    }
  });
}

/** Returns the entries of `survives`, and the faults that count as one of them or follow from one. */
export function listSurvivedFaults(plan: FaultContext): readonly string[] {
  const { system } = plan;
  const survives = widenToImpliedKinds(system.target.survives ?? DEFAULT_SURVIVED_FAULTS);
  // The implied faults concern files, which the instances of a service do not have.
  const candidates = system.target.servers === undefined ? [...nemeses.values()] : [];
  const implied = candidates.flatMap(({ kind, shapes }) => {
    const isOfListedKind = shapes.every(({ countsAs }) =>
      survives.some((one) => countsAs?.startsWith(`${one}:`)),
    );
    if (shapes.length > 0 && isOfListedKind) return kind;
    if (survives.includes(kind)) return [];
    return shapes
      .filter(
        ({ countsAs = '', isBeforeLoad }) => survives.includes(countsAs) && isBeforeLoad !== true,
      )
      .map(({ shape }) => `${kind}:${shape}`);
  });
  const all = [...new Set([...survives, ...implied, ...listMilderLinkFaults(plan, survives)])];
  return [...all, ...listCombinedFaults(plan, all)];
}

/** See `Nemesis.combines`. */
function listCombinedFaults(
  { system, faults }: FaultContext,
  survives: readonly string[],
): readonly string[] {
  return [...faults.nemeses.values()]
    .filter(({ kind }) => kind !== disconnect.kind)
    .filter(({ combines }) => combines?.every((kind) => survives.includes(kind)) === true)
    .map(({ kind }) => kind)
    .filter((kind) => !namesKind(survives, kind) && !system.unsupportedFaults.has(kind));
}

/** See `NemesisShape.impliesKind`. */
function widenToImpliedKinds(survives: readonly string[]): readonly string[] {
  const implied = [...nemeses.values()].filter(({ kind, shapes }) =>
    shapes.some((one) => one.impliesKind === true && survives.includes(`${kind}:${one.shape}`)),
  );
  return survives.map((spec) => implied.find(({ kind }) => namesKind([spec], kind))?.kind ?? spec);
}

/** A store that survives every partition also survives resets and delays, and any client may disconnect. */
function listMilderLinkFaults(plan: FaultContext, survives: readonly string[]): readonly string[] {
  if (isWeakUnderPartitions(plan)) return [];
  const ofPartitions = survives.includes(partition.kind) ? [slow.kind, reset.kind] : [];
  const ofClients = plan.system.capabilities.has(disconnect.requires) ? [disconnect.kind] : [];
  return [...ofPartitions, ...ofClients].filter(
    (kind) => !namesKind(survives, kind) && !plan.system.unsupportedFaults.has(kind),
  );
}

/** A reset or a delay could provoke such a weakness without its excuse. */
function isWeakUnderPartitions({ workloads }: FaultContext): boolean {
  const cuts = partition.shapes.map((one) => ({
    kind: partition.kind,
    shape: one.shape,
    effects: listEffects(partition, one),
  }));
  return workloads
    .flatMap(({ promise }) => promise.weaknesses ?? [])
    .some(({ faults = [] }) => wasFaultInjected(faults, cuts));
}

function namesKind(specs: readonly string[], kind: string): boolean {
  return specs.some((spec) => spec.split(':', 1)[0] === kind);
}

/**
 * Returns the kind of fault with which scenarios may delay links. A store that survives partitions
 * also survives delays, but `--nemesis` must name every fault.
 *
 * @param named - the value of `--nemesis`
 */
export function findDelayKind(
  plan: FaultContext,
  drawable: readonly DrawableFault[],
  named: string | undefined,
): string | undefined {
  const { kind } = slow;
  if (drawable.some((one) => one.kind === kind && !one.isRestricted)) return kind;
  if (named !== undefined || !drawable.some(isPartition) || isWeakUnderPartitions(plan))
    return undefined;
  const target = { ...plan.system.target, survives: [kind], faults: undefined };
  const alone = listDrawableFaults({ ...plan, system: { ...plan.system, target } });
  return alone.some((one) => one.kind === kind) ? kind : undefined;
}
