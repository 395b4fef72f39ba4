import type { IsolationLevel } from '../../checker/index.ts';
import type { AnomalyKind, Weakness } from './anomaly.ts';

/** A `weaker` promise, a weakness or an entry of `--expect`, with the selectors that limit it. */
export interface Permission extends Omit<Weakness, 'allows'> {
  readonly source: 'promise' | 'expectation';
  /** Undefined if any kind fits. */
  readonly allows: readonly AnomalyKind[] | undefined;
  readonly key?: string;
  readonly f?: string;
  readonly invariant?: string;
}

/** What a store may do in a run, beyond the model of the workload. */
export interface Allowance<P extends Permission = Permission> {
  /** Whether a read, including a final read, may lag. An isolation level allows that without a permission. */
  readonly hasWeakReads: boolean;
  /** Reads may return an earlier state. */
  readonly stale: readonly P[];
  /** Successful operations may be lost: in the windows of the `faults` or `needs`, or else at any time. */
  readonly lost: readonly P[];
  /** Operations may take effect more than once. */
  readonly repeated: readonly P[];
  /** Operations may take effect although the store has reported a failure. */
  readonly appliedDespiteFailure: readonly P[];
}

export interface AllowanceSources<P extends Permission> {
  /** Whether the promise, which depends on the read mode, admits stale reads. */
  readonly hasWeakReads: boolean;
  /** The entries that have not expired, and the weaknesses. */
  readonly permissions: readonly P[];
  /** The level that is checked, if the check has levels. */
  readonly isolation?: IsolationLevel | undefined;
}

/** The other levels do not order a read after the writes that completed before it. */
const REAL_TIME_LEVELS: ReadonlySet<IsolationLevel> = new Set([
  'strong-snapshot-isolation',
  'strict-serializable',
]);

export function levelAllowsLag(isolation: IsolationLevel | undefined): boolean {
  return isolation !== undefined && !REAL_TIME_LEVELS.has(isolation);
}

/** The plan of a run and the analysis of a stored run both get their allowance here. */
export function deriveAllowance<P extends Permission>({
  hasWeakReads,
  permissions,
  isolation,
}: AllowanceSources<P>): Allowance<P> {
  const naming = (kind: AnomalyKind): readonly P[] =>
    permissions.filter(({ allows }) => allows?.includes(kind) === true);
  const stale = naming('stale-read');
  return {
    hasWeakReads: hasWeakReads || stale.length > 0 || levelAllowsLag(isolation),
    stale,
    lost: permissions.filter(allowsLoss),
    // Beside `lost-write`, `duplicate` names a consequence of the loss.
    repeated: naming('duplicate').filter((one) => !allowsLoss(one) || !needsEvent(one)),
    appliedDespiteFailure: naming('failed-write-visible'),
  };
}

export function allowsLoss({ allows }: Pick<Permission, 'allows'>): boolean {
  return allows?.includes('lost-write') ?? true;
}

/** Whether the permission depends on a fault or another event, instead of holding at any time. */
export function needsEvent({ faults, needs, needsOldLeader }: Permission): boolean {
  return (faults ?? needs) !== undefined || needsOldLeader === true;
}
