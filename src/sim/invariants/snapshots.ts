import { assertNever } from '../../lib/assert.ts';
import { crc32c } from '../../lib/crc32c.ts';
import { members } from '../../raft/core/configuration.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import type { LogPosition, NodeId, Configuration } from '../../raft/core/types.ts';
import type { SnapshotEvent } from '../../raft/driver/ports.ts';
import {
  isPartialSnapshotName,
  parseSnapshotName,
  snapshotName,
} from '../../raft/driver/snapshot-format.ts';
import type { AtomicWalUpdate } from '../../raft/driver/wal.ts';
import type { StateMachine } from '../../raft/kv/state-machine.ts';
import { hasSameMembers } from '../same-members.ts';
import type { CommittedEntries } from './state-machine-safety.ts';
import { formatPosition } from './log-view.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/**
 * Checks the snapshot rules of Raft §7: a snapshot covers only committed entries and holds the
 * state that they produce, a log is compacted only up to a durable snapshot, and a node starts from
 * its newest snapshot.
 */
export function makeSnapshotSafetyCheck(
  report: ViolationCallback,
  committed: CommittedEntries,
  initial: Configuration,
): {
  /** Called when the first `bytes` of a file are durable under its name. */
  onFileSynced(view: NodeStateMirror, file: string, bytes: number, atNs: number): void;
  onWalWritten(view: NodeStateMirror, records: readonly AtomicWalUpdate[]): void;
  onSnapshotEvent(
    view: NodeStateMirror,
    event: SnapshotEvent,
    damagedDisks: ReadonlySet<NodeId>,
  ): void;
  /** Called when the core replaces its log with a received snapshot. */
  onSnapshotInstalled(
    view: NodeStateMirror,
    last: LogPosition,
    configuration: Configuration | undefined,
  ): void;
} {
  /** The digest of the state at each index, from the first node that reported it. */
  const states = new Map<number, { readonly node: NodeId; readonly digest: string }>();
  const checkCommitted = ({ node }: NodeStateMirror, last: LogPosition, does: string): void => {
    const known = committed.entryAt(last.index);
    if (last.index === 0 || known?.term === last.term) return;
    const there = known === undefined ? 'no entry' : formatPosition(known);
    const explanation = `${node} ${does} a snapshot up to ${formatPosition(last)}, but ${there} is committed at that index`;
    report('snapshot-of-committed', [node], explanation);
  };
  const checkState = (
    { node }: NodeStateMirror,
    last: LogPosition,
    machine: StateMachine,
  ): void => {
    const digest = checksumStateMachine(machine);
    const known = states.get(last.index);
    if (known === undefined) states.set(last.index, { node, digest });
    if (known === undefined || known.digest === digest) return;
    const explanation =
      `the state machine of ${node} up to ${formatPosition(last)} is ${digest}, ` +
      `but that of ${known.node} was ${known.digest}`;
    report('snapshot-is-the-state', node === known.node ? [node] : [known.node, node], explanation);
  };
  return {
    onFileSynced(view, file, bytes, atNs) {
      if (bytes === 0 && isPartialSnapshotName(file)) view.disk.onPartialSnapshotRemoved(atNs);
      const last = parseSnapshotName(file);
      if (last === undefined) return;
      if (view.disk.onSnapshotSynced(file, last, bytes, atNs)) checkCommitted(view, last, 'has');
    },
    onWalWritten({ node, disk }, records) {
      for (const { base } of records) {
        const held = disk.newestSnapshotPosition?.index ?? 0;
        if (base === undefined || base.index <= held) continue;
        const explanation =
          `${node} compacts its log up to ${formatPosition(base)}, but its disk has ` +
          (held === 0 ? 'no snapshot' : `a snapshot up to ${held} only`);
        report('compacted-behind-snapshot', [node], explanation);
      }
    },
    onSnapshotEvent(view, event, damagedDisks) {
      switch (event.type) {
        case 'restored': {
          const newest = view.disk.newestSnapshotPosition;
          const { last, machine } = event;
          if (last !== undefined) {
            checkState(view, last, machine);
            // A snapshot that survived a power failure is durable, even if no sync was reported for
            // its name.
            if (view.disk.isCacheLost && view.disk.onSnapshotSynced(snapshotName(last), last, 1)) {
              checkCommitted(view, last, 'starts from');
            }
          }
          if (newest === undefined || damagedDisks.has(view.node)) return;
          if ((last?.index ?? 0) >= newest.index) return;
          const found =
            last === undefined ? 'no snapshot' : `a snapshot up to ${formatPosition(last)}`;
          const explanation = `${view.node} started from ${found}, but its disk has a newer snapshot up to ${formatPosition(newest)}`;
          return report('snapshot-found-again', [view.node], explanation);
        }
        case 'damaged': {
          if (damagedDisks.size > 0) return;
          const explanation =
            `${view.node} received a damaged snapshot up to ${formatPosition(event.last)}, though no ` +
            `disk was damaged (${event.why})`;
          return report('sent-snapshot-is-whole', [view.node], explanation);
        }
        case 'begun':
        case 'installed':
          return checkState(view, event.last, event.machine);
        case 'taken':
        case 'abandoned':
        case 'sent':
        case 'received':
        case 'segment-removed':
          return;
        default:
          return assertNever(event);
      }
    },
    onSnapshotInstalled(view, last, configuration) {
      checkCommitted(view, last, 'installs');
      // A snapshot with an outdated membership yields a different quorum (openraft#1808).
      const inForce = configurationAt(committed, last.index, initial);
      if (configuration !== undefined && hasSameMembers(configuration, inForce)) return;
      const names = configuration === undefined ? 'no members' : members(configuration).join(' ');
      const explanation =
        `${view.node} installs a snapshot up to ${formatPosition(last)} with ${names}, but the members ` +
        `at that index are ${members(inForce).join(' ')}`;
      report('snapshot-is-the-state', [view.node], explanation);
    },
  };
}

function configurationAt(
  committed: CommittedEntries,
  index: number,
  initial: Configuration,
): Configuration {
  for (let at = index; at > 0; at--) {
    const entry = committed.entryAt(at);
    if (entry?.kind === 'configuration') return decodeConfiguration(entry.data);
  }
  return initial;
}

/** Equal states serialize to equal bytes, so a checksum identifies the state. */
function checksumStateMachine(machine: StateMachine): string {
  using frozen = machine.freeze();
  let [checksum, bytes] = [0, 0];
  for (;;) {
    const chunk = frozen.next(65_536);
    if (chunk === undefined) return `${bytes} bytes with checksum ${checksum.toString(16)}`;
    bytes += chunk.length;
    checksum = (Math.imul(checksum, 31) + crc32c(chunk)) >>> 0;
  }
}
