import { sendAppendAck, recordLeaderContact } from './follower.ts';
import type { CoreState, FollowerProgress } from './state.ts';
import {
  type RaftCoreInput,
  type InstallSnapshot,
  logIndex,
  type LogIndex,
  type NodeId,
  type FollowerNeedingSnapshot,
} from './types.ts';

/** Handles a snapshot chunk of the current term or a newer one (§7). */
export function onInstallSnapshot(state: CoreState, from: NodeId, chunk: InstallSnapshot): void {
  // Two leaders in one term are handled as in `onAppendEntries`.
  if (state.role === 'leader' && chunk.term === state.hard.term) return;
  recordLeaderContact(state, chunk.term, from);
  const { last } = chunk;
  if (!state.rules.mustInstallSnapshot({ last, commitIndex: state.commitIndex })) {
    // The acknowledgement shows the leader that this node does not need the snapshot.
    return sendAppendAck(state, from, state.answeredRound);
  }
  state.out.chunks.push({ from, chunk });
}

/**
 * Installs a complete, durable snapshot in place of the log up to its last position (§7).
 *
 * SAFETY: a snapshot contains only committed state, regardless of its sender and of the current
 * leader. A leader already has that state. The snapshot is acknowledged once the log reset is
 * durable too.
 */
export function onSnapshotReceived(
  state: CoreState,
  { last, configuration }: Extract<RaftCoreInput, { readonly type: 'snapshot-received' }>,
): void {
  const { log, configurations, rules, commitIndex } = state;
  if (state.role === 'leader' || !rules.mustInstallSnapshot({ last, commitIndex })) return;
  if (rules.keepsLogSuffix({ last, ownTermAtLast: log.termAt(last.index) })) {
    log.compact(last.index);
    configurations.onCompacted(log.base);
  } else {
    log.reset(last);
    const own = configurations.current;
    configurations.reset(last, rules.installedConfiguration({ own, ofSnapshot: configuration }));
    state.durable = minLogIndex(state.durable, last.index);
    for (const write of state.writes) write.lastIndex = minLogIndex(write.lastIndex, last.index);
  }
  state.commitIndex = last.index;
  state.lastDeliveredIndex = last.index;
  if (last.index > state.verified) state.verified = last.index;
  state.owesAcknowledgement = true;
  state.out.logChange = 'replaced';
  state.out.installed = last;
}

/** Discards the entries up to `upTo`, which a durable local snapshot covers (§7). */
export function compactLog(state: CoreState, upTo: LogIndex): void {
  if (upTo <= state.log.base.index) return;
  state.log.compact(upTo);
  state.configurations.onCompacted(state.log.base);
  state.out.logChange ??= 'compacted';
}

/** Counts a snapshot response as follower contact. */
export function onSnapshotResponse(state: CoreState, from: NodeId): void {
  const progress = state.progress.get(from);
  if (state.role === 'leader' && progress !== undefined) progress.heardNs = state.nowNs;
}

export function followersNeedingSnapshot(
  progresses: Iterable<FollowerProgress>,
): readonly FollowerNeedingSnapshot[] | undefined {
  let needs: FollowerNeedingSnapshot[] | undefined;
  for (const { mode, peer, matchIndex } of progresses) {
    if (mode === 'snapshot') (needs ??= []).push({ to: peer, matchIndex });
  }
  return needs;
}

function minLogIndex(index: LogIndex, max: LogIndex): LogIndex {
  return logIndex(Math.min(index, max));
}
