import { defined } from '../../lib/assert.ts';
import type { NodeId } from '../../raft/core/types.ts';
import { type Configuration, NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import type { EnvironmentEventKind } from '../coverage/names.ts';
import { type SimObserver, combineObservers } from '../observer.ts';
import { toWalRecords, makeInvariants } from './invariants.ts';
import { checkNodeStop, checkRecovery, CopiedDirectories } from './recovery.ts';
import { NodeView } from './node-view.ts';
import { makeViolationReporter, type InvariantDependencies } from './report.ts';

/** The disk events that mean that written data was lost. */
const DATA_LOSS_EVENT_KINDS: ReadonlySet<EnvironmentEventKind> = new Set<EnvironmentEventKind>([
  'torn-none',
  'torn-prefix',
  'torn-holes',
  'name-lost',
  'cache-evicted',
  'bit-flipped',
]);

interface InvariantOptions {
  readonly sim: InvariantDependencies;
  readonly nodes: readonly NodeId[];
  readonly initial: Configuration;
  readonly logBytesMax?: number;
}

/**
 * Creates the invariants for the `interval` and `never` modes of `raft.fsync`. Written data counts
 * as stored, since it survives a kill in the page cache. After the first data loss only one check
 * remains: every node restarts and recovers what was synced.
 */
export function makeInvariantsUntilLoss(
  options: InvariantOptions,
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
function makeRecoveryInvariants({ sim, nodes, initial }: InvariantOptions): SimObserver {
  const report = makeViolationReporter(sim, () => {});
  const damaged = new Set<NodeId>();
  const copied = new CopiedDirectories();
  const views = new Map(
    nodes.map((node) => {
      const first = initial.voters.includes(node) ? initial : NO_CONFIGURATION;
      return [node, new NodeView(node, first)];
    }),
  );
  const of = (node: NodeId): NodeView => defined(views.get(node), 'the node is in the cluster');
  return {
    started({ node }, restored) {
      copied.started(report, node);
      if (!damaged.has(node)) checkRecovery(report, of(node), restored);
    },
    stopped(incarnation, stop) {
      const { node } = incarnation;
      checkNodeStop(report, incarnation, stop, {
        isDamaged: damaged.has(node) || copied.has(node),
      });
    },
    stepped({ node }, _, ready) {
      if (ready.write !== undefined || ready.hardState !== undefined || ready.logChange) {
        of(node).disk.addPending(toWalRecords(ready));
      }
    },
    written: ({ node }, file, end, records) => of(node).disk.written(file, end, records),
    synced: (node, file, bytes) => void of(node).disk.synced(file, bytes),
    happened(what) {
      const { kind, node } = what;
      copied.happened(what);
      if (node === undefined) return;
      if (kind === 'bit-flipped') damaged.add(node);
      if (kind === 'directory-lost') of(node).loseDirectory();
    },
  };
}
