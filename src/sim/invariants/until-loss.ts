import { defined } from '../../lib/assert.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { Configuration } from '../../raft/core/configuration.ts';
import type { EnvironmentEventKind } from '../coverage/names.ts';
import { type SimObserver, combineObservers } from '../observer.ts';
import { type InvariantOptions, makeInvariants } from './invariants.ts';
import { checkRecovery, DiskFaultTracker } from './recovery.ts';
import { NodeView } from './node-view.ts';
import { makeViolationReporter } from './report.ts';

const DATA_LOSS_EVENT_KINDS: ReadonlySet<EnvironmentEventKind> = new Set<EnvironmentEventKind>([
  'torn-none',
  'torn-prefix',
  'torn-holes',
  'name-lost',
  'cache-evicted',
  'bit-flipped',
]);

type UntilLossOptions = InvariantOptions & { readonly initial: Configuration };

/**
 * Creates the invariants for the `interval` and `never` modes of `raft.fsync`. Written data counts
 * as stored, since it survives a kill in the page cache. After the first data loss only one check
 * remains: every node restarts and recovers what was synced.
 */
export function makeInvariantsUntilLoss(
  options: UntilLossOptions,
): SimObserver & { readonly hasLost: boolean } {
  const untilLoss: SimObserver[] = [makeInvariants(options)];
  const conditional = combineObservers(untilLoss);
  const always = makeRecoveryInvariants(options);
  let hasLost = false;
  return {
    ...combineObservers([always, conditional]),
    get hasLost() {
      return hasLost;
    },
    written(incarnation, file, end, records) {
      always.written?.(incarnation, file, end, records);
      conditional.written(incarnation, file, end, records);
      conditional.synced(incarnation.node, file, end);
    },
    happened(what) {
      if (DATA_LOSS_EVENT_KINDS.has(what.kind)) {
        hasLost = true;
        untilLoss.length = 0;
      }
      always.happened?.(what);
      conditional.happened(what);
    },
  };
}

/** Checks that every node restarts and recovers what was synced, even after data loss. */
function makeRecoveryInvariants({ sim, nodes, initial }: UntilLossOptions): SimObserver {
  const report = makeViolationReporter(sim);
  const diskFaults = new DiskFaultTracker();
  const views = new Map(nodes.map((node) => [node, new NodeView(node, initial)]));
  const of = (node: NodeId): NodeView => defined(views.get(node), 'the node is in the cluster');
  return {
    started({ node }, restored) {
      diskFaults.checkStartOnOwnDirectory(report, node);
      if (!diskFaults.damaged.has(node)) checkRecovery(report, of(node), restored);
    },
    stopped: (incarnation, stop) => diskFaults.checkStopReason(report, incarnation, stop),
    stepped: ({ node }, _, ready) => of(node).disk.addPending(ready),
    written: ({ node }, file, end, records) => of(node).disk.written(file, end, records),
    synced: (node, file, bytes) => void of(node).disk.synced(file, bytes),
    happened(what) {
      const { kind, node } = what;
      diskFaults.onEnvironmentEvent(what);
      if (node !== undefined && kind === 'directory-lost') of(node).loseDirectory();
    },
  };
}
