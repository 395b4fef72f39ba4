import { defined } from '../../lib/assert.ts';
import type { NodeId, Configuration } from '../../raft/core/types.ts';
import type { EnvironmentEventKind } from '../coverage/names.ts';
import { type SimObserver, combineObservers } from '../observer.ts';
import { type InvariantOptions, makeInvariantChecker } from './invariants.ts';
import { checkRecovery, DiskFaultTracker } from './recovery.ts';
import { NodeStateMirror } from './node-view.ts';
import { makeViolationReporter } from './report.ts';

const DATA_LOSS_EVENT_KINDS: ReadonlySet<EnvironmentEventKind> = new Set<EnvironmentEventKind>([
  'torn-none',
  'torn-prefix',
  'torn-holes',
  'name-lost',
  'cache-evicted',
  'bit-flipped',
]);

type LazyFsyncInvariantOptions = InvariantOptions & { readonly initial: Configuration };

/**
 * Creates the invariants for the `interval` and `never` modes of `raft.fsync`. Written data counts
 * as stored, since it survives a kill in the page cache. After the first data loss only one check
 * remains: every node restarts and recovers what was synced.
 */
export function makeLazyFsyncInvariants(
  options: LazyFsyncInvariantOptions,
): SimObserver & { readonly hasLost: boolean } {
  const untilLoss: SimObserver[] = [makeInvariantChecker(options)];
  const conditional = combineObservers(untilLoss);
  const always = makeRecoveryInvariants(options);
  let hasLost = false;
  return {
    ...combineObservers([always, conditional]),
    get hasLost() {
      return hasLost;
    },
    onWalWritten(incarnation, file, end, records) {
      always.onWalWritten?.(incarnation, file, end, records);
      conditional.onWalWritten(incarnation, file, end, records);
      conditional.onFileSynced(incarnation.node, file, end);
    },
    onEnvironmentEvent(what) {
      if (DATA_LOSS_EVENT_KINDS.has(what.kind)) {
        hasLost = true;
        untilLoss.length = 0;
      }
      always.onEnvironmentEvent?.(what);
      conditional.onEnvironmentEvent(what);
    },
  };
}

/** Checks that every node restarts and recovers what was synced, even after data loss. */
function makeRecoveryInvariants({ sim, nodes, initial }: LazyFsyncInvariantOptions): SimObserver {
  const report = makeViolationReporter(sim);
  const diskFaults = new DiskFaultTracker();
  const views = new Map(nodes.map((node) => [node, new NodeStateMirror(node, initial)]));
  const of = (node: NodeId): NodeStateMirror =>
    defined(views.get(node), 'an event names a node that is not in the cluster');
  return {
    onNodeStarted({ node }, restored) {
      diskFaults.checkStartOnOwnDirectory(report, node);
      if (!diskFaults.damaged.has(node)) checkRecovery(report, of(node), restored);
    },
    onNodeStopped: (incarnation, stop) =>
      diskFaults.checkNodeStopIsJustified(report, incarnation, stop),
    onRaftStep: ({ node }, _, ready) => of(node).disk.trackUnwrittenWalRecords(ready),
    onWalWritten: ({ node }, file, end, records) => of(node).disk.onWalWritten(file, end, records),
    onFileSynced: (node, file, bytes) => void of(node).disk.onFileSynced(file, bytes),
    onEnvironmentEvent(what) {
      const { kind, node } = what;
      diskFaults.onEnvironmentEvent(what);
      if (node !== undefined && kind === 'directory-lost') of(node).onDirectoryLost();
    },
  };
}
