import { acknowledgeBeforeFsync } from './acknowledge-before-fsync.ts';
import { changeConfirmedAfterSnapshot } from './change-confirmed-after-snapshot.ts';
import { changeWithoutQuorum } from './change-without-quorum.ts';
import { anyDirectory } from './any-directory.ts';
import { anyTerm } from './any-term.ts';
import { claimsSynced } from './claims-synced.ts';
import { commitNeedsEverybody } from './commit-needs-everybody.ts';
import { commitOldTerm } from './commit-old-term.ts';
import { commitUnprovedEntries } from './commit-unproved-entries.ts';
import { commitWithoutQuorum } from './commit-without-quorum.ts';
import type { Defect } from './defect.ts';
import { endJointEarly } from './end-joint-early.ts';
import { forgetVote } from './forget-vote.ts';
import { forwardedTwice } from './forwarded-twice.ts';
import { guessableSalt } from './guessable-salt.ts';
import { installOlderSnapshot } from './install-older-snapshot.ts';
import { jointByOneMajority } from './joint-by-one-majority.ts';
import { keepConflictingEntries } from './keep-conflicting-entries.ts';
import { lateRefusalsIgnored } from './late-refusals-ignored.ts';
import { leaderCountsUnsynced } from './leader-counts-unsynced.ts';
import { leaseByOwnTimeout } from './lease-by-own-timeout.ts';
import { leaseTooLong } from './lease-too-long.ts';
import { leaseWhileHandingOver } from './lease-while-handing-over.ts';
import { leaseWithoutDrift } from './lease-without-drift.ts';
import { leavesWhileBusy } from './leaves-while-busy.ts';
import { lockGrantedWhileHeld } from './lock-granted-while-held.ts';
import { lockReleasedByOthers } from './lock-released-by-others.ts';
import { membersCountWhenCommitted } from './members-count-when-committed.ts';
import { namesNotSynced } from './names-not-synced.ts';
import { numberForgotten } from './number-forgotten.ts';
import { overlappingChanges } from './overlapping-changes.ts';
import { preVoteForLongerLogsOnly } from './pre-vote-for-longer-logs-only.ts';
import { readBeforeApplied } from './read-before-applied.ts';
import { readBeforeOwnCommit } from './read-before-own-commit.ts';
import { readByEarlierRound } from './read-by-earlier-round.ts';
import { readsAwaitSnapshot } from './reads-await-snapshot.ts';
import { readsNeedEverybody } from './reads-need-everybody.ts';
import { removedLeaderStays } from './removed-leader-stays.ts';
import { removedServerDisturbs } from './removed-server-disturbs.ts';
import { retryAppliedTwice } from './retry-applied-twice.ts';
import { skipLogCheck } from './skip-log-check.ts';
import { snapshotInOwnOrder } from './snapshot-in-own-order.ts';
import { snapshotKeepsOldMembers } from './snapshot-keeps-old-members.ts';
import { staleLeaderRead } from './stale-leader-read.ts';
import { snapshotsByEntriesOnly } from './snapshots-by-entries-only.ts';
import { stepsDownAtOnce } from './steps-down-at-once.ts';
import { syncThatLies } from './sync-that-lies.ts';
import { tokenStartsAgain } from './token-starts-again.ts';
import { truncateOnOldAppend } from './truncate-on-old-append.ts';
import { voteAfterLostDisk } from './vote-after-lost-disk.ts';
import { voteAgainstALease } from './vote-against-a-lease.ts';
import { voteForOlderLog } from './vote-for-older-log.ts';
import { voteTwice } from './vote-twice.ts';
import { writeWithoutSession } from './write-without-session.ts';

export type { Defect } from './defect.ts';

/**
 * All planted defects by name. They show that the suite detects the bugs that it is built to find.
 */
export const DEFECTS: ReadonlyMap<string, Defect> = new Map(
  [
    voteTwice,
    commitOldTerm,
    acknowledgeBeforeFsync,
    staleLeaderRead,
    truncateOnOldAppend,
    forgetVote,
    voteForOlderLog,
    keepConflictingEntries,
    skipLogCheck,
    commitUnprovedEntries,
    commitWithoutQuorum,
    leaderCountsUnsynced,
    readBeforeOwnCommit,
    readBeforeApplied,
    readByEarlierRound,
    leaseWhileHandingOver,
    leaseWithoutDrift,
    leaseTooLong,
    leaseByOwnTimeout,
    voteAgainstALease,
    jointByOneMajority,
    endJointEarly,
    overlappingChanges,
    removedLeaderStays,
    membersCountWhenCommitted,
    snapshotKeepsOldMembers,
    installOlderSnapshot,
    changeConfirmedAfterSnapshot,
    retryAppliedTwice,
    writeWithoutSession,
    numberForgotten,
    lockGrantedWhileHeld,
    lockReleasedByOthers,
    tokenStartsAgain,
    forwardedTwice,
    syncThatLies,
    namesNotSynced,
    voteAfterLostDisk,
    claimsSynced,
    guessableSalt,
    anyTerm,
    anyDirectory,
    snapshotsByEntriesOnly,
    commitNeedsEverybody,
    readsNeedEverybody,
    preVoteForLongerLogsOnly,
    removedServerDisturbs,
    changeWithoutQuorum,
    leavesWhileBusy,
    snapshotInOwnOrder,
    lateRefusalsIgnored,
    readsAwaitSnapshot,
    stepsDownAtOnce,
  ].map((defect) => [defect.name, defect]),
);
