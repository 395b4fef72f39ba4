import type { IsolationLevel } from '../../../checker/index.ts';
import { STRICT_SERIALIZABLE_RULES, type ConcurrencyControlRules } from './rules.ts';

/** A store whose transactions have a weaker isolation level than it claims. */
export interface IsolationBugDefinition {
  /** The value for `--defect`. */
  readonly name: string;
  /** The anomaly that the checker must find, or undefined for the correct store. */
  readonly anomaly: string | undefined;
  readonly promises: IsolationLevel;
  /** The workload that shows the anomaly best. */
  readonly workload: string;
  readonly clientSees: string;
  readonly source: string;
  readonly rules: ConcurrencyControlRules;
}

const IN_PLACE_WRITE_RULES: ConcurrencyControlRules = {
  ...STRICT_SERIALIZABLE_RULES,
  reads: 'newest',
  writes: 'in-place',
  validates: 'none',
};

const PLANTED_STORE_LIST: readonly IsolationBugDefinition[] = [
  {
    name: 'txn-g0',
    anomaly: 'G0',
    promises: 'read-uncommitted',
    workload: 'list-append',
    clientSees: 'the writes of two transactions appear in opposite orders on two keys',
    source: 'a store that writes in place, without locks',
    rules: IN_PLACE_WRITE_RULES,
  },
  {
    name: 'txn-g1a',
    anomaly: 'G1a',
    promises: 'read-committed',
    workload: 'long-fork',
    clientSees: 'a read returns a write of a transaction that is later rolled back',
    source: 'a store whose reads ignore the locks of transactions that may abort',
    rules: { ...IN_PLACE_WRITE_RULES, locks: 'written', aborts: 'with-rollback' },
  },
  {
    name: 'txn-g1b',
    anomaly: 'G1b',
    promises: 'read-committed',
    workload: 'list-append',
    clientSees: 'a read returns an intermediate state of another transaction',
    source: 'a store whose read cache exposes the intermediate write of a transaction',
    rules: { ...STRICT_SERIALIZABLE_RULES, replica: 'first-writes' },
  },
  {
    name: 'txn-g1c',
    anomaly: 'G1c',
    promises: 'read-committed',
    workload: 'list-append',
    clientSees: "two transactions each read the other's write",
    source: 'a store that locks keys for writes but not for reads',
    rules: { ...IN_PLACE_WRITE_RULES, locks: 'written' },
  },
  {
    name: 'txn-reordered-writes',
    anomaly: 'G0-process',
    promises: 'strong-session-read-committed',
    workload: 'list-append',
    clientSees: 'two transactions of one client take effect in the opposite order',
    source: 'a store that acknowledges writes before it applies them',
    rules: { ...STRICT_SERIALIZABLE_RULES, defersBlindWrites: true },
  },
  {
    name: 'txn-non-monotonic',
    anomaly: 'non-monotonic-read',
    promises: 'monotonic-atomic-view',
    workload: 'list-append',
    clientSees: 'a transaction sees one write of another, and later misses a second one',
    source: 'a store that sends each read to a replica with a different lag',
    rules: { ...STRICT_SERIALIZABLE_RULES, replica: 'random-per-read' },
  },
  {
    name: 'txn-fractured-read',
    anomaly: 'fractured-read',
    promises: 'read-atomic',
    workload: 'list-append',
    clientSees: 'a transaction misses one write of another, and later sees a second one',
    source: 'a store whose reads return the newest committed values',
    rules: { ...STRICT_SERIALIZABLE_RULES, reads: 'newest' },
  },
  {
    name: 'txn-causality',
    anomaly: 'causality-violation',
    promises: 'causal',
    workload: 'rw-transactions',
    clientSees: 'a read misses a write that an earlier transaction of its client has seen',
    source: "a store that reads from a lagging replica and a cache of the client's own writes",
    rules: { ...STRICT_SERIALIZABLE_RULES, replica: 'lagging-with-own-writes' },
  },
  {
    name: 'txn-g-single',
    anomaly: 'G-single',
    promises: 'snapshot-isolation',
    workload: 'list-append',
    clientSees: "a transaction sees only one of another transaction's two writes",
    source: 'a store that takes a new snapshot for each read',
    rules: { ...STRICT_SERIALIZABLE_RULES, reads: 'newest', validates: 'written' },
  },
  {
    name: 'txn-long-fork',
    anomaly: 'G-nonadjacent',
    promises: 'snapshot-isolation',
    workload: 'long-fork',
    clientSees: 'two readers see two independent writes in opposite orders',
    source: "a store with two sites that receive each other's writes late",
    rules: { ...STRICT_SERIALIZABLE_RULES, replica: 'two-sites' },
  },
  {
    name: 'txn-g2-item',
    anomaly: 'G2-item',
    promises: 'serializable',
    workload: 'write-skew',
    clientSees: "two transactions each miss the other's write",
    source: 'a store that provides only snapshot isolation',
    rules: { ...STRICT_SERIALIZABLE_RULES, validates: 'written' },
  },
  {
    name: 'txn-lost-update',
    anomaly: 'lost-update',
    promises: 'snapshot-isolation',
    workload: 'write-skew',
    clientSees: 'two transactions read the same version of a key and both overwrite it',
    source: 'a store that provides only read committed',
    rules: {
      ...STRICT_SERIALIZABLE_RULES,
      reads: 'newest',
      validates: 'written',
      remembersReads: false,
    },
  },
  {
    name: 'txn-dirty-update',
    anomaly: 'dirty-update',
    promises: 'read-committed',
    workload: 'list-append',
    clientSees: 'a committed append builds on elements of an aborted transaction',
    source: 'a store that does not roll back',
    rules: { ...IN_PLACE_WRITE_RULES, locks: 'used', aborts: 'without-rollback' },
  },
  {
    name: 'txn-internal',
    anomaly: 'internal',
    promises: 'snapshot-isolation',
    workload: 'list-append',
    clientSees: "a read misses its own transaction's write",
    source: "a store whose reads ignore the transaction's write buffer",
    rules: { ...STRICT_SERIALIZABLE_RULES, seesOwnWrites: false },
  },
  {
    name: 'txn-incompatible-order',
    anomaly: 'incompatible-order',
    promises: 'read-committed',
    workload: 'list-append',
    clientSees: 'reads return two versions of a list, and neither is a prefix of the other',
    source: 'a store that lets the last commit overwrite the whole list',
    rules: { ...STRICT_SERIALIZABLE_RULES, validates: 'none' },
  },
  {
    name: 'txn-duplicates',
    anomaly: 'duplicate-elements',
    promises: 'read-committed',
    workload: 'list-append',
    clientSees: 'a list contains an element twice that was appended once',
    source: 'a store that repeats some appends',
    rules: { ...STRICT_SERIALIZABLE_RULES, repeatsAppends: true },
  },
  {
    name: 'txn-session',
    anomaly: 'G-single-process',
    promises: 'strong-session-serializable',
    workload: 'list-append',
    clientSees: "a read returns a state from before the client's own last commit",
    source: 'a store that reads from a lagging replica',
    rules: { ...STRICT_SERIALIZABLE_RULES, replica: 'lagging' },
  },
  {
    name: 'txn-real-time',
    anomaly: 'G-single-realtime',
    promises: 'strict-serializable',
    workload: 'list-append',
    clientSees: "a read misses another client's earlier commit",
    source: "a store that reads from a replica that waits only for the client's own commits",
    rules: { ...STRICT_SERIALIZABLE_RULES, replica: 'lagging-in-session' },
  },
  {
    name: 'txn-none',
    anomaly: undefined,
    promises: 'strict-serializable',
    workload: 'list-append',
    clientSees: 'no anomaly: this is the control for the other planted stores',
    source: 'a correct store',
    rules: STRICT_SERIALIZABLE_RULES,
  },
];

export const PLANTED_STORES: ReadonlyMap<string, IsolationBugDefinition> = new Map(
  PLANTED_STORE_LIST.map((store) => [store.name, store]),
);
