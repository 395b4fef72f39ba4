import type { Workload } from '../../contracts/workload.ts';
import type { Behaviour } from '../../harness/testing/fake-data.ts';

export interface StoreBug {
  readonly name: Behaviour;
  /** Whether the workload has operations that the bug affects. */
  readonly concerns: (workload: Workload) => boolean;
  /** True if the bug acts at every opportunity, so that a run must provide one. */
  readonly isConstant?: true;
  readonly needsKills?: true;
}

const uses =
  (...names: readonly string[]) =>
  ({ functions }: Workload): boolean =>
    names.some((f) => functions.includes(f));

const reads = uses('read', 'get', 'watch', 'list', 'txn', 'poll');
const readsOneValue = ({ model }: Workload): boolean => /^(?:.*register|kv|counter)$/.test(model);
const testsAbsentKeys = (workload: Workload): boolean => workload.testsAbsentKeys === true;
const keepsState = ({ model }: Workload): boolean => model !== 'echo';

export const STORE_BUGS: readonly StoreBug[] = [
  // Every transaction of write-skew writes.
  { name: 'stale-reads', concerns: (one) => reads(one) && one.name !== 'write-skew' },
  { name: 'lost-writes', concerns: keepsState },
  { name: 'failed-writes', concerns: keepsState },
  {
    name: 'repeated-writes',
    concerns: (one) =>
      uses('append', 'incr', 'enqueue', 'send', 'upload')(one) || one.model === 'list-append',
  },
  { name: 'invented-values', concerns: reads },
  { name: 'empty-values', concerns: readsOneValue },
  // Only Gong's own clients run `informer` and `kafka`, and they decode each response themselves.
  {
    name: 'mistyped-values',
    concerns: (one) => (reads(one) || uses('dequeue')(one)) && !/informer|kafka/.test(one.name),
  },
  { name: 'erases-everything', concerns: keepsState, isConstant: true, needsKills: true },
  {
    name: 'racy-updates',
    concerns: uses(
      'cas',
      'incr',
      'append',
      'add',
      'upload',
      'broadcast',
      'enqueue',
      'acquire',
      'txn',
      'generate',
      'update',
      'send',
    ),
    isConstant: true,
  },
  { name: 'create-overwrites', concerns: uses('cas'), isConstant: true },
  { name: 'create-race', concerns: testsAbsentKeys, isConstant: true },
  { name: 'absent-matches', concerns: testsAbsentKeys, isConstant: true },
  // The transactions of the other workloads change only one key.
  {
    name: 'torn-transactions',
    concerns: (one) => uses('txn')(one) && !/long-fork|write-skew/.test(one.name),
  },
  { name: 'failed-comparisons', concerns: ({ model }) => model === 'txn-kv' },
  // Elsewhere, most histories of snapshots are also serializable.
  { name: 'snapshots', concerns: ({ name }) => name === 'write-skew' },
];
