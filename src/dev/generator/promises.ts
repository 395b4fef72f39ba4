import { ALL_ISOLATION_LEVELS, type IsolationLevel } from '../../../checker/index.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import { ANOMALY_KINDS, type AnomalyKind, type Weakness } from '../../contracts/anomaly.ts';
import type { Workload } from '../../contracts/workload.ts';
import type { Behaviour } from '../../harness/testing/fake-data.ts';
import { SECOND } from '../../lib/duration.ts';

/** What a store may do. A setup draws the way in which Gong is told. */
export interface StorePromise {
  readonly name: string;
  readonly weaknesses: readonly Omit<Weakness, 'note'>[];
  readonly isolation?: IsolationLevel;
  /** A correct store shows all of these behaviours. */
  readonly freedoms: readonly Behaviour[];
  /** Further behaviours that are no bugs under this promise. */
  readonly tolerated?: readonly Behaviour[];
  /** By default, the promise is tried with every workload. */
  readonly concerns?: (workload: Workload) => boolean;
}

type Meaning = Pick<StorePromise, 'freedoms' | 'tolerated' | 'concerns'>;

const hasTransactions = ({ functions }: Workload): boolean => functions.includes('txn');
const hasLocks = ({ model }: Workload): boolean => model === 'lease-lock';

/** The behaviours whose violations may have almost any kind. */
const WRONG_UPDATES: readonly Behaviour[] = [
  'racy-updates',
  'create-overwrites',
  'create-race',
  'lost-writes',
  'failed-writes',
  'repeated-writes',
  'torn-transactions',
  'erases-everything',
];
const WRONG_ORDERS: readonly Behaviour[] = [...WRONG_UPDATES, 'stale-reads', 'snapshots'];

/** A kind without freedoms names a symptom that has several causes, all of which it tolerates. */
const MEANING_OF_KINDS: Readonly<Record<AnomalyKind, Meaning>> = {
  'value-never-written': {
    freedoms: [],
    tolerated: [
      ...WRONG_UPDATES,
      'absent-matches',
      'invented-values',
      'empty-values',
      'mistyped-values',
    ],
  },
  'lost-write': {
    freedoms: ['lost-writes'],
    tolerated: [
      'racy-updates',
      'create-overwrites',
      'create-race',
      'erases-everything',
      'torn-transactions',
    ],
  },
  'failed-write-visible': { freedoms: ['failed-writes'] },
  duplicate: { freedoms: ['repeated-writes'] },
  'two-holders': { freedoms: [], tolerated: WRONG_UPDATES, concerns: hasLocks },
  'lost-update': { freedoms: [], tolerated: WRONG_ORDERS },
  'dirty-read': { freedoms: [], tolerated: WRONG_UPDATES, concerns: hasTransactions },
  other: { freedoms: [], tolerated: WRONG_ORDERS },
  'read-skew': { freedoms: [], tolerated: WRONG_ORDERS, concerns: hasTransactions },
  'long-fork': { freedoms: [], tolerated: WRONG_ORDERS, concerns: hasTransactions },
  'write-skew': { freedoms: [], tolerated: WRONG_ORDERS, concerns: hasTransactions },
  'stale-or-lost': { freedoms: [], tolerated: [...WRONG_ORDERS, 'empty-values'] },
  'stale-read': { freedoms: ['stale-reads'] },
};

const FREEDOMS_OF_LEVELS: Readonly<Record<IsolationLevel, readonly Behaviour[]>> = {
  'read-uncommitted': ['unrepeatable-reads'],
  'read-committed': ['unrepeatable-reads'],
  'strong-session-read-committed': ['unrepeatable-reads'],
  'monotonic-atomic-view': ['snapshots', 'stale-reads'],
  'strong-session-monotonic-atomic-view': ['snapshots', 'stale-reads'],
  'read-atomic': ['snapshots', 'session-reads'],
  causal: ['snapshots', 'session-reads'],
  'snapshot-isolation': ['snapshots', 'stale-reads'],
  'repeatable-read': ['stale-reads'],
  serializable: ['stale-reads'],
  'strong-session-snapshot-isolation': ['snapshots', 'session-reads'],
  'strong-session-serializable': ['session-reads'],
  'strong-snapshot-isolation': ['snapshots'],
  'strict-serializable': [],
};

function describeLevel(isolation: IsolationLevel): StorePromise {
  const freedoms = FREEDOMS_OF_LEVELS[isolation];
  const allowsLostUpdates = !/snapshot|serializable|repeatable/.test(isolation);
  const tolerated: readonly Behaviour[] = [
    ...(isolation === 'read-uncommitted' ? (['failed-writes'] as const) : []),
    ...(allowsLostUpdates ? (['racy-updates', 'snapshots'] as const) : []),
    ...(freedoms.includes('unrepeatable-reads') ? (['stale-reads'] as const) : []),
  ];
  return {
    name: isolation,
    weaknesses: [],
    isolation,
    freedoms,
    tolerated,
    concerns: hasTransactions,
  };
}

/** In a queue or a lock, a loss has consequences of the two other kinds. */
function describeLoss(name: string, windowNs?: number): StorePromise {
  const allows = ['lost-write', 'duplicate', 'two-holders'] as const;
  const weaknesses = [{ allows, faults: ['kill'], ...(windowNs !== undefined && { windowNs }) }];
  return {
    name,
    weaknesses,
    freedoms: [windowNs === undefined ? 'erases-everything' : 'loses-window'],
  };
}

function combine(first: StorePromise, second: StorePromise): StorePromise {
  return {
    ...first,
    ...second,
    name: `${first.name}+${second.name}`,
    weaknesses: [...first.weaknesses, ...second.weaknesses],
    freedoms: [...first.freedoms, ...second.freedoms],
    tolerated: [...(first.tolerated ?? []), ...(second.tolerated ?? [])],
  };
}

function describeKind(kind: AnomalyKind): StorePromise {
  return { name: kind, weaknesses: [{ allows: [kind] }], ...MEANING_OF_KINDS[kind] };
}

const SHORT_LOSS = describeLoss('loss-1s', SECOND);

export const STORE_PROMISES: readonly StorePromise[] = [
  { name: 'linearizable', weaknesses: [], freedoms: [] },
  ...ANOMALY_KINDS.map(describeKind),
  ...ALL_ISOLATION_LEVELS.filter((one) => FREEDOMS_OF_LEVELS[one].length > 0).map(describeLevel),
  SHORT_LOSS,
  describeLoss('loss-4s', 4 * SECOND),
  describeLoss('loss-unbounded'),
  combine(describeKind('stale-read'), SHORT_LOSS),
  combine(describeLevel('serializable'), SHORT_LOSS),
  combine(describeLevel('read-committed'), SHORT_LOSS),
];

/** Some workloads allow stale reads, whatever the store promises. */
export function listFreedoms({ freedoms }: StorePromise, workload: Workload): readonly Behaviour[] {
  return needsOf(workload).allowsLag === true ? [...freedoms, 'stale-reads'] : freedoms;
}
