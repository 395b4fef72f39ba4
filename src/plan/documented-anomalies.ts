import { ISOLATION_LEVELS } from '../../checker/index.ts';
import { DECLARED_FAULT_SHAPE } from '../../nemesis/custom.ts';
import { nemeses, REPLACEABLE_KINDS } from '../../nemesis/index.ts';
import { levelAllowsLag } from '../contracts/allowance.ts';
import type { Weakness } from '../contracts/anomaly.ts';
import { FAULT_EFFECTS, isFaultEffect } from '../contracts/fault-effects.ts';
import type { ConsistencyPromise, Target } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import type { DocumentedAnomalies } from '../results/manifest.ts';
import { isModulePath } from '../lib/module-path.ts';
import { usageError } from '../lib/failure-message.ts';
import { needsOf, WHOLE_HISTORY_CHECKS } from '../analysis/checks/table.ts';
import { formatDuration } from '../lib/duration.ts';

/** Returns the anomalies that the target's consistency promise allows for this workload. */
export function documentedAnomalies(
  promise: ConsistencyPromise,
  workload: Workload,
): DocumentedAnomalies {
  const { weaknesses = [] } = promise;
  const weaker = weaknessesOfGuarantee(promise);
  // Stores that promise one of the weak levels usually read from replicas.
  const hasWeakReads =
    [...weaker, ...weaknesses].some(({ allows }) => allows.includes('stale-read')) ||
    !ISOLATION_LEVELS.some((level) => level === (promise.isolation ?? level));
  // The run is checked at the target's isolation level, which may already allow stale reads.
  const hasLevel = needsOf(workload).hasLevels === true && levelAllowsLag(promise.isolation);
  const applicable = weaker.filter(({ allows }) =>
    allows.some((kind) => !hasLevel || (kind !== 'stale-read' && kind !== 'stale-or-lost')),
  );
  const { leaderServesReads } = promise;
  return {
    hasWeakReads,
    ...(leaderServesReads === true && { leaderServesReads }),
    weaknesses: [...applicable, ...weaknesses],
  };
}

function weaknessesOfGuarantee(promise: ConsistencyPromise): readonly Weakness[] {
  if (promise.consistency === 'linearizable') return [];
  const { allows = ['stale-read'], note, needs, needsOldLeader, windowNs } = promise;
  return [
    {
      allows,
      note,
      ...(needs && { needs }),
      ...(needsOldLeader === true && { needsOldLeader }),
      ...(windowNs !== undefined && { windowNs }),
    },
  ];
}

/** Valid `faults` have moved into a weakness when the target file was read. */
type PromiseMember = Exclude<
  keyof Extract<ConsistencyPromise, { consistency: 'weaker' }>,
  'faults'
>;

const PROMISE_MEMBERS: Record<PromiseMember, true> = {
  consistency: true,
  note: true,
  allows: true,
  needs: true,
  needsOldLeader: true,
  windowNs: true,
  models: true,
  isolation: true,
  steps: true,
  leaderServesReads: true,
  weaknesses: true,
  clockOffset: true,
  leases: true,
};

/** Released target files may have unknown members, so these cause a warning instead of an error. */
export function describeIgnoredMembers(promise: ConsistencyPromise): readonly string[] {
  return Object.entries(promise)
    .filter(([name, value]) => value !== undefined && !Object.hasOwn(PROMISE_MEMBERS, name))
    .map(
      ([name]) =>
        `Gong ignores ${JSON.stringify(name)} in the result of promises; ${name === 'faults' ? 'it must be an array, in a weakness or a weaker promise' : `the members are ${Object.keys(PROMISE_MEMBERS).join(', ')}`}`,
    );
}

/** Returns why a target cannot declare a fault of this name, or undefined if it can. */
export function findDeclaredNameProblem(name: string): string | undefined {
  if (nemeses.has(name) && !REPLACEABLE_KINDS.has(name))
    return `${name} is a built-in kind of fault`;
  if (isFaultEffect(name)) return `${name} is an effect of faults`;
  if (name === 'none') return '--nemesis none selects no fault';
  return /^[a-zA-Z][\w-]{0,39}$/.test(name)
    ? undefined
    : 'a name starts with a letter, and has up to 40 letters, digits, hyphens and underscores';
}

/** Returns why `kind` or `kind:shape` is not a fault, or undefined if it is one. */
function findFaultNameProblem(name: string, declared: readonly string[]): string | undefined {
  const [kind = '', ...rest] = name.split(':');
  const known = declared.includes(kind) ? [DECLARED_FAULT_SHAPE] : nemeses.get(kind)?.shapes;
  const shapes = known?.map(({ shape }) => shape);
  if (shapes === undefined)
    return `the fault kinds are ${[...nemeses.keys(), ...declared].join(', ')}`;
  if (rest.length === 0 || shapes.includes(rest.join(':'))) return undefined;
  return `the shapes of ${kind} are ${shapes.join(', ')}`;
}

/**
 * Like `findFaultNameProblem`, but also accepts an effect or a fault file.
 *
 * @param target - if undefined, any name that a target could declare is accepted
 */
export function findFaultOrEffectProblem(
  name: string,
  target: Pick<Target, 'faults'> | undefined,
): string | undefined {
  const [kind = ''] = name.split(':');
  if (isFaultEffect(name) || isModulePath(kind)) return undefined;
  const isBuiltIn = nemeses.has(kind) && name !== `${kind}:${DECLARED_FAULT_SHAPE.shape}`;
  const assumed = !isBuiltIn && findDeclaredNameProblem(kind) === undefined ? [kind] : [];
  const why = findFaultNameProblem(name, target ? Object.keys(target.faults ?? {}) : assumed);
  return why && `${why}; the effects are ${FAULT_EFFECTS.join(', ')}`;
}

/** @throws UserError (`usage`, GONG-E550) if the target names a fault that does not exist */
export function requireKnownFaults(
  { weaknesses = [] }: ConsistencyPromise,
  target: Pick<Target, 'name' | 'survives' | 'faults'>,
): void {
  const { survives = [] } = target;
  for (const name of [...weaknesses.flatMap(({ faults = [] }) => faults), ...survives]) {
    const why = survives.includes(name)
      ? findFaultNameProblem(name, Object.keys(target.faults ?? {}))
      : findFaultOrEffectProblem(name, target);
    if (why === undefined) continue;
    throw usageError({
      code: 'GONG-E550',
      what: `the target ${target.name} names the unknown fault ${JSON.stringify(name)}`,
      why,
      fix: 'correct survives, or "faults" in promises(); gong nemeses lists the valid faults',
    });
  }
}

/** Returns the workload's model, or its lagging model if the target promises only weaker reads. */
export function selectModel(workload: Workload, promise: ConsistencyPromise): string {
  const { model, laggingModel = model, check = '' } = workload;
  if (WHOLE_HISTORY_CHECKS.has(check) || isModulePath(check)) return check;
  const allowsStaleReads = [...weaknessesOfGuarantee(promise), ...(promise.weaknesses ?? [])].some(
    ({ allows }) => allows.includes('stale-read') || allows.includes('stale-or-lost'),
  );
  return promise.consistency === 'weaker' && allowsStaleReads ? laggingModel : model;
}

export function describeDocumentedAnomalies(
  { promise, workload }: { readonly promise: ConsistencyPromise; readonly workload: Workload },
  readMode: string,
): string | undefined {
  const { weaknesses } = documentedAnomalies(promise, workload);
  const isMeasured = selectModel(workload, promise) !== workload.model;
  const descriptions = weaknesses.map((weakness) => {
    const { allows, note, faults, windowNs } = weakness;
    const article = weakness.needs === 'eviction' ? 'an' : 'a';
    const condition =
      weakness.needs === undefined ? '' : ` across ${article} ${weakness.needs.replace('-', ' ')}`;
    const exception =
      weakness.needsOldLeader === true
        ? ' across a leader change, except after the leader was killed'
        : condition;
    const window = windowNs === undefined ? '' : `, for the last ${formatDuration(windowNs)}`;
    const allowed = `that allows only ${allows.join(', ')}${exception}${window}`;
    if (promise.weaknesses?.includes(weakness) === true) {
      const noun = faults?.every(isFaultEffect) === true ? 'fault effect' : 'fault';
      const scope = faults === undefined ? '' : ` with the ${noun} ${faults.join(' or ')}`;
      return `this target has a documented weakness${scope}: ${note}; ${allowed}`;
    }
    return (
      `with --read-mode ${readMode} this target is not linearizable: ${note}; ` +
      (isMeasured ? 'staleness is measured and does not count as a violation' : allowed)
    );
  });
  return descriptions.length === 0 ? undefined : descriptions.join('; and ');
}
