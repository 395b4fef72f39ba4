// The weakenings that an unknown outcome cannot express. Each operation becomes one or more steps of
// the strict model, of which some are optional, and some may take effect earlier.
import { type Model, MODELS, type Operation, REJECTED } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import { isInvokedIn, listFinalRounds } from '../anomalies/convergence.ts';
import { isRead, makeIndeterminate, postponeReadCompletions } from '../anomalies/relaxation.ts';
import { makeDriftingCounter } from './drifting-counter.ts';
import { findObservedWriters } from './survivors.ts';
import { findValueExtractor, type WeakenedKey } from './weakened-key.ts';
import { type AllowedFlaws, isWithin } from './weakening.ts';

/** An interval in which the search must place a transition of the model. */
export interface WeakenedStep extends Operation {
  /** Replaces the transition of the operation. */
  readonly apply?: Model['step'];
  /** Whether `apply` never changes the state. */
  readonly isCheck?: boolean;
  /** True if the step takes effect within its interval or never. */
  readonly isOptional?: boolean;
}

export function listWeakenedSteps(
  { operations, failed, recorded }: WeakenedKey,
  model: Model,
  allowed: AllowedFlaws,
): readonly WeakenedStep[] {
  const values = findValueExtractor(model);
  const attempts = [...operations, ...failed];
  const observed = values ? findObservedWriters(attempts, values) : new Set<Operation>();
  const drift = makeDriftingCounter([...recorded, ...failed], model, allowed);
  const exact: Model['step'] = (state, one, meter) => model.step(state, one, meter);
  const step = drift?.step ?? exact;
  const addEffect = (one: Operation): WeakenedStep => {
    const unknown = makeIndeterminate(one);
    // An effect that a read has shown needs no limit, and the others would make the search too slow.
    if (observed.has(one) && !(one.outcome === 'ok' && one.applied)) return unknown;
    if (one.return === Infinity) return unknown;
    const apply: Model['step'] = (state, _, meter) => exact(state, unknown, meter);
    return { ...one, outcome: 'ok', apply, isOptional: true };
  };
  const producers = Map.groupBy(attempts, (one) =>
    canonicalJson(model.overwrite?.(one)?.produces ?? null),
  );
  /** Whether a compare-and-set replaces a value that cannot return, so that its repetition has no effect. */
  const isSpent = (one: Operation): boolean => {
    const { requires } = model.overwrite?.(one) ?? {};
    const sources =
      requires === undefined || requires === null ? [] : producers.get(canonicalJson(requires));
    return sources?.length === 1 && sources.every((source) => source.return < one.invoke);
  };
  const weakenMutation = (one: Operation): readonly WeakenedStep[] => {
    if (drift) return [{ ...one, apply: step }];
    const mayBeHidden = !one.applied && isWithin(allowed.appliedDespiteFailure, one);
    // If an operation is repeated, the second attempt may fail the comparison that the first has passed.
    const extra =
      (isWithin(allowed.repeated, one) && !(one.applied && isSpent(one))) ||
      (mayBeHidden && observed.has(one))
        ? [addEffect(one)]
        : [];
    if (!one.applied || observed.has(one) || !isWithin(allowed.lost, one)) return [one, ...extra];
    // A lost operation has still returned the right result. Otherwise, a model that does not know its
    // reads would accept every history.
    const check: Model['step'] = (state, _, meter) =>
      exact(state, one, meter) === REJECTED ? REJECTED : state;
    return [{ ...one, apply: check, isCheck: true }, { ...one, isOptional: true }, ...extra];
  };
  const isKnownRead = (one: Operation): boolean => MODELS.get(model.name) === model && isRead(one);
  const lagging = new Set(
    operations.filter((one) => one.outcome === 'ok' && isKnownRead(one) && mayLag(one, allowed)),
  );
  const postponed = postponeReadCompletions(operations);
  const steps = operations.flatMap((one, i): readonly WeakenedStep[] => {
    if (lagging.has(one))
      return [
        {
          ...(postponed[i] ?? one),
          invoke: -1,
          ...(drift && { apply: drift.readEarlier, isCheck: true }),
        },
      ];
    if (one.outcome !== 'ok') return [one];
    if (isKnownRead(one) || (one.applied && model.isReadOnly(one)))
      return [drift ? { ...one, apply: step } : one];
    return weakenMutation(one);
  });
  const convergence = listFinalRounds(
    allowed.finalRoundsNs[0] ?? Infinity,
    allowed.finalRoundsNs.slice(1),
  ).flatMap((round) => {
    const isOfRound = (one: Operation): boolean => one.outcome === 'ok' && isInvokedIn(round, one);
    const reads = [...lagging].filter(isOfRound);
    const isComplete = recorded.filter(isOfRound).length === reads.length;
    const mayBeLost = reads.some((one) => isWithin(allowed.lost, one));
    return isComplete && !mayBeLost ? requireOneFreshRead(reads, step, drift === undefined) : [];
  });
  return [...steps, ...failed.map(addEffect), ...convergence];
}

export function mayLag(
  read: Pick<Operation, 'f' | 'key' | 'invokeTime' | 'returnTime'>,
  { stale }: AllowedFlaws,
): boolean {
  return isWithin(
    stale.filter(({ f = read.f }) => f === read.f),
    read,
  );
}

/** SAFETY: a write that every final read misses is lost, so one of these reads must not lag. */
function requireOneFreshRead(
  reads: readonly Operation[],
  step: Model['step'],
  isCheck: boolean,
): readonly WeakenedStep[] {
  const [first] = reads;
  if (first === undefined) return [];
  const last = reads.reduce((a, b) => (a.return > b.return ? a : b));
  const apply: Model['step'] = (state) => {
    const fresh = reads.findLast((read) => step(state, read) !== REJECTED);
    return fresh ? step(state, fresh) : REJECTED;
  };
  return [{ ...last, invoke: first.invoke, apply, isCheck }];
}
