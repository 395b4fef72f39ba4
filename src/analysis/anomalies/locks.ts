import type { Json, Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty } from '../../../checker/internal.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';
import type { KeyViolationCollector } from './violation.ts';

/** An arbitrary lease duration: `lease-lock` only distinguishes expiring from permanent locks. */
const DUMMY_LEASE_DURATION = 1;

/** Finds the grants of a `lease-lock` that overlap another grant or repeat its fencing token. */
export function findLockViolations(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const grants = operations.filter(
    ({ f, outcome, applied }) => f === 'acquire' && outcome === 'ok' && applied,
  );
  const endings = Map.groupBy(operations.filter(mayReleaseLock), fencingTokenOf);
  /** Returns the history position until which the granted lock was certainly held. */
  const heldUntil = (grant: Operation): number => {
    if (grant.input !== null) return -1;
    const ending = endings.get(grant.output)?.find((each) => each.return > grant.invoke);
    return ending?.invoke ?? Infinity;
  };
  const longest = new PrefixMaximumIndex(grants, (grant) => grant.return, heldUntil);
  const byToken = new Map<Json, Operation>();
  for (const grant of grants) {
    const holder = longest.highestBefore(grant.return);
    const same = byToken.get(grant.output);
    byToken.set(grant.output, grant);
    // Two grants overlap only if neither can be ordered before the other.
    const isHeld = holder !== undefined && heldUntil(holder) > grant.return;
    if (isHeld && (holder.return < grant.invoke || heldUntil(grant) > holder.return)) {
      evidence.addViolation(
        'two-holders',
        grant,
        () => `overlaps ${evidence.describeOperation(holder)}`,
        { name: 'two-lock-holders', others: [holder] },
      );
    } else if (same !== undefined) {
      evidence.addViolation(
        'duplicate',
        grant,
        () => `returned the same fencing token as ${evidence.describeOperation(same)}`,
        { name: 'repeated-token', others: [same] },
      );
    }
  }
  // A store that forgets a holder behaves as if the lock had expired.
  return evidence.hasViolation('two-holders') ? operations.map(makeLockExpiring) : operations;
}

function mayReleaseLock({ f, input, applied }: Operation): boolean {
  return applied && (f === 'release' || (f === 'renew' && asArrayOrEmpty(input)[1] !== null));
}

function fencingTokenOf({ f, input }: Operation): Json {
  return f === 'renew' ? (asArrayOrEmpty(input)[0] ?? null) : input;
}

function makeLockExpiring(operation: Operation): Operation {
  if (operation.f === 'acquire') return { ...operation, input: DUMMY_LEASE_DURATION };
  return operation.f === 'renew'
    ? { ...operation, input: [fencingTokenOf(operation), DUMMY_LEASE_DURATION] }
    : operation;
}
