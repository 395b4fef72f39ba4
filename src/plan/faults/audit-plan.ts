import { wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { AuditPlan } from '../../harness/audit.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { AuditOmission, AuditStep } from '../../results/audit.ts';
import { coversWorkload } from '../../results/expectations.ts';
import { listDrawableFaults, type DrawableFault, type FaultContext } from './drawable-faults.ts';
import { documentedAnomalies } from '../documented-anomalies.ts';
import type { SystemUnderTest } from '../system.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import { hasCommonData, isLeaderlessService } from '../../contracts/servers.ts';
import type { PlanInputs } from '../inputs.ts';

/** The ways to depose a leader, best first. A restart could repair a replica's diverged memory. */
const ISOLATING_EFFECTS: readonly FaultEffect[] = ['cuts-links', 'may-pause-node', 'crashes-node'];
const MAJORITY_NODES_MIN = 3;

/** Returns why a fault would let an excuse apply to the violations of the run, if it would. */
type ExcuseFinder = (fault: DrawableFault) => string | undefined;

/**
 * Chooses the faults of an audit. A fault that activates an excuse would hide the violations of the
 * whole run, so the audit does not use it.
 *
 * @throws UserError (`usage`) if a named fault is unknown or unsupported
 */
export function planAudit(
  plan: FaultContext,
  { flags, known }: Pick<PlanInputs, 'flags' | 'known'>,
): AuditPlan {
  const [{ system, workloads }, { auditFaults: named, nemesis }] = [plan, flags];
  const { target, nodes, clusterKind } = system;
  const weaknesses = workloads.flatMap(
    (one) => documentedAnomalies(one.promise, one.workload).weaknesses,
  );
  const [why] = workloads.flatMap(
    ({ workload }) =>
      workload.omission ??
      (needsOf(workload).allowsLag && 'reads may lag after each of its faults') ??
      [],
  );
  if (why !== undefined) {
    const omitted = (['change-leader', 'restart'] as const).map((step) => ({ step, why }));
    return { isolation: undefined, restart: undefined, omitted };
  }
  const names = workloads.map((one) => one.workload.name);
  const own = known.filter(
    (one) => one.target === target.name && names.some((name) => coversWorkload(one, name)),
  );
  const findExcuse: ExcuseFinder = (fault) => {
    const isActivated = (faults: readonly string[] | undefined): boolean =>
      faults !== undefined && wasFaultInjected(faults, [fault]);
    const keepsLeader = !fault.effects.includes('crashes-node');
    const weakness = weaknesses.find(
      ({ faults, needsOldLeader }) =>
        isActivated(faults) || (needsOldLeader === true && keepsLeader),
    );
    if (weakness !== undefined) return `the target documents that ${weakness.note}`;
    const entry = own.find(({ faults }) => isActivated(faults));
    return (
      entry && `${fault.kind}:${fault.shape} would activate the known violation "${entry.reason}"`
    );
  };
  const allowed = named ?? (clusterKind.injectsOnlyNamedFaults === true ? nemesis : undefined);
  const usable = listDrawableFaults(plan, allowed).filter(
    ({ requires }) => requires === 'links' || requires === 'processes',
  );
  const canIsolate = usable.some(({ effects }) =>
    ISOLATING_EFFECTS.some((one) => effects.includes(one)),
  );
  if (named !== undefined && named !== 'none' && !canIsolate) {
    throw usageError({
      code: 'GONG-E761',
      what: `--audit-faults ${JSON.stringify(named)} names no fault that an audit can use`,
      why: 'an audit isolates and restarts nodes only by partition, pause and kill',
      fix: 'name one of these kinds, or omit --audit-faults',
    });
  }
  const omitted: AuditOmission[] = [];
  const choose = (step: AuditStep, candidates: readonly DrawableFault[], needed: string) => {
    const chosen = candidates.find((one) => findExcuse(one) === undefined);
    const source = allowed === undefined ? 'the target does not list' : 'the named faults lack';
    const whyNone = system.capabilities.has('processes')
      ? `${source} ${needed}${allowed === undefined ? ' in survives' : ''}`
      : 'Gong does not control the nodes';
    const [first] = candidates;
    if (chosen === undefined) omitted.push({ step, why: (first && findExcuse(first)) ?? whyNone });
    return chosen;
  };

  const whyNoFailover = explainMissingFailover(system);
  if (whyNoFailover !== undefined) omitted.push({ step: 'change-leader', why: whyNoFailover });
  const isolating = ISOLATING_EFFECTS.flatMap((effect) => {
    const some = usable.filter(({ effects }) => effects.includes(effect));
    return ['leader', 'one']
      .flatMap((name) => some.filter(({ shape }) => shape === name))
      .slice(0, 1);
  });
  const isolation =
    whyNoFailover === undefined
      ? choose('change-leader', isolating, 'a partition, pause or kill of one node')
      : undefined;
  // Two isolations add up to another shape of their kind.
  const mayOverlap = usable
    .filter(({ kind }) => kind === isolation?.kind)
    .every((one) => !one.isRestricted && findExcuse(one) === undefined);
  const restarts = usable
    .filter(
      // A store that survives only the kill of one node needs another node for that.
      ({ effects, shape, isRestricted }) =>
        effects.includes('crashes-node') &&
        (nodes > 1 ? shape === 'all' : shape === 'one' && (!isRestricted || allowed !== undefined)),
    )
    .map((one): DrawableFault => ({ ...one, effects: [...one.effects, 'crashes-cluster'] }));
  const restart = choose('restart', restarts, 'kill:all');
  const kinds = [...new Set([isolation?.kind, restart?.kind])].filter((kind) => kind !== undefined);
  const isUnlisted =
    restarts.length === 0 || (whyNoFailover === undefined && isolating.length === 0);
  const isOmitted = restart === undefined || (whyNoFailover ?? isolation) === undefined;
  const isUnused = ({ kind }: DrawableFault): boolean => !kinds.includes(kind);
  const mayLackFault =
    allowed === undefined
      ? isUnlisted && system.isUserTarget && system.capabilities.has('processes')
      : isOmitted && [...restarts, ...isolating].some(isUnused);
  return {
    terms: {
      faults: kinds.flatMap((kind) => nameShapes(usable, kind)).join() || 'none',
      mayLackFault,
    },
    isolation: isolation && {
      ...isolation,
      mayOverlap,
      isKill: isolation.effects.includes('crashes-node'),
    },
    restart,
    omitted,
  };
}

function nameShapes(usable: readonly DrawableFault[], kind: string): readonly string[] {
  const own = usable.filter((one) => one.kind === kind);
  const isWholeKind = own.length > 1 && own.every(({ isRestricted }) => !isRestricted);
  return isWholeKind ? [kind] : own.map(({ shape }) => `${kind}:${shape}`);
}

function explainMissingFailover({ target, nodes }: SystemUnderTest): string | undefined {
  if (isLeaderlessService(target)) return 'the instances of the service have no leader';
  if (nodes > 1 && hasCommonData(target)) return 'the nodes share their data, and have no leader';
  if (nodes < MAJORITY_NODES_MIN) return `a failover needs ${MAJORITY_NODES_MIN} nodes`;
  return hasFixedPrimary(target) ? 'the store has a fixed primary' : undefined;
}

export function hasFixedPrimary({
  hasLeader,
  onlyFollowersDial,
}: SystemUnderTest['target']): boolean {
  return hasLeader !== true && onlyFollowersDial === true;
}
