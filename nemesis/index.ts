import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import { type FaultEffect, listEffects } from '../src/contracts/fault-effects.ts';
import type { Nemesis, NemesisShape, PlannedFault } from '../src/contracts/nemesis.ts';
import { bandwidth } from './bandwidth.ts';
import { clock } from './clock.ts';
import { cpu } from './cpu.ts';
import { crashPoint } from './crash-point.ts';
import { CUSTOM_FAULT_SHAPE } from './custom.ts';
import { damage } from './damage.ts';
import { directedLinksCut } from './directed-links.ts';
import { disconnect } from './disconnect.ts';
import { disk } from './disk.ts';
import { exec } from './exec.ts';
import { flap } from './flap.ts';
import { kill } from './kill.ts';
import { loss } from './loss.ts';
import { membership } from './membership.ts';
import { memory } from './memory.ts';
import { duplicate, reorder } from './messages.ts';
import { noise } from './noise.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { power } from './power.ts';
import { reset } from './reset.ts';
import { servicesCut } from './role-links.ts';
import { rolling } from './rolling.ts';
import { roleTrafficDelayed, slow } from './slow.ts';
import { transfer } from './transfer.ts';
import { wipe } from './wipe.ts';

/**
 * All nemeses by kind, in healing order: nodes can restart only when disks and memory are restored,
 * and membership can change only when links are healed and nodes are running.
 */
export const nemeses: ReadonlyMap<string, Nemesis> = new Map(
  [partition, disk, power, crashPoint, damage, clock, cpu, memory, kill, pause, slow, reset]
    .concat([noise, loss, bandwidth, rolling, exec, wipe, membership, transfer, flap])
    .concat([duplicate, reorder, disconnect])
    .map((nemesis) => [nemesis.kind, nemesis]),
);

/** Targets could declare faults of these names before they were built in. Theirs take precedence. */
export const REPLACEABLE_KINDS: ReadonlySet<string> = new Set([noise.kind, disconnect.kind]);

/** Returns undefined unless the fault is a built-in one. */
export function lookUpNemesis(fault: Pick<PlannedFault, 'kind' | 'shape'>): Nemesis | undefined {
  const isReplaced = REPLACEABLE_KINDS.has(fault.kind) && fault.shape === CUSTOM_FAULT_SHAPE.shape;
  return isReplaced ? undefined : nemeses.get(fault.kind);
}

export function lookUpShape(fault: Pick<PlannedFault, 'kind' | 'shape'>): NemesisShape | undefined {
  const name = fault.shape.startsWith('role=') ? 'one' : fault.shape;
  const nemesis = nemeses.get(fault.kind);
  return nemesis?.shapes.find(({ shape }) => shape === name) ?? nemesis?.parseShape?.(name);
}

/** Returns the effects of a fault that has no record of them; none if its kind is unknown. */
export function lookUpEffects(fault: Pick<PlannedFault, 'kind' | 'shape'>): readonly FaultEffect[] {
  const nemesis = lookUpNemesis(fault);
  return nemesis === undefined ? [] : listEffects(nemesis, lookUpShape(fault));
}

/** All kinds of fault evidence, by the names used in cluster.jsonl. */
export const evidence: ReadonlyMap<string, EvidenceRequirement> = new Map(
  [...nemeses.values()]
    .flatMap((nemesis) => [...nemesis.shapes, nemesis.buildShapeFromName?.('') ?? []].flat())
    .concat(CUSTOM_FAULT_SHAPE)
    .flatMap((shape) => shape.evidence)
    .concat(servicesCut, roleTrafficDelayed, directedLinksCut)
    .map((one) => [one.name, one]),
);
