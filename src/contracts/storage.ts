import type { SeededRandomGenerator } from '../lib/prng.ts';
import type { NodeId } from './names.ts';

/** The rules that decide which unsynced changes a power failure may discard. */
export const STORAGE_MODELS = ['ext4', 'posix'] as const;
export type StorageModel = (typeof STORAGE_MODELS)[number];

export const SITE_MOMENTS = ['before', 'after'] as const;
export type SiteMoment = (typeof SITE_MOMENTS)[number];

/**
 * A place for a fault in a program. A site is a file operation, a file pattern and the previous
 * operation on that file, such as `rename snapshot.tmp after write`.
 */
export interface StoragePoint {
  readonly site: string;
  readonly moment: SiteMoment;
}

export const SITE_OPERATIONS = [
  'create',
  'write',
  'sync',
  'sync-all',
  'truncate',
  'allocate',
  'copy',
  'rename',
  'exchange',
  'link',
  'remove',
  'mkdir',
] as const;

export function formatPoint({ site, moment }: StoragePoint): string {
  return `${moment} ${site}`;
}

export function readSiteOfPoint(formatted: string): string {
  return formatted.slice(formatted.indexOf(' ') + 1);
}

/** Returns undefined unless the text is the result of `formatPoint`. */
export function parsePoint(formatted: string): StoragePoint | undefined {
  const site = readSiteOfPoint(formatted);
  const moment = SITE_MOMENTS.find((one) => formatted.startsWith(`${one} `));
  const isSite = SITE_OPERATIONS.some((operation) => site.startsWith(`${operation} `));
  return moment !== undefined && isSite ? { site, moment } : undefined;
}

/** These operations discard or replace data, and a recovery must then reconcile the other files with the result. */
export const COMMIT_OPERATIONS: readonly string[] = ['rename', 'exchange', 'truncate', 'remove'];

export function isCommitSite(site: string): boolean {
  return COMMIT_OPERATIONS.some((operation) => site.startsWith(`${operation} `));
}

/** The further crashes with which a fault interrupts the restart of its victims. */
export interface RecoveryCrashes {
  /** The formatted points, in order. By default, the nodes crash after each untested site that only a restart reaches. */
  readonly points?: readonly string[] | undefined;
  /** The formatted points at which earlier runs have crashed a node. */
  readonly tested?: readonly string[] | undefined;
}

export type SiteError = 'io-error' | 'no-space' | 'short-write';
export type SiteAction = 'kill' | 'power' | SiteError;

/** The occurrence of a site at which a fault struck. */
export interface SiteHit extends StoragePoint {
  /** The operation with the real name of its file, such as `rename 12.snap.tmp`. */
  readonly operation: string;
}

/** The changes that a power failure discarded. Paths are relative to the data directory. */
export interface DiscardedChanges {
  readonly model: StorageModel;
  readonly files: readonly { readonly file: string; readonly bytes: number }[];
  /** The distinct undone directory changes, such as `create wal.2`, oldest first. */
  readonly directoryChanges: readonly string[];
}

/** The file operations of one node up to a fault, as Gong's system call filter saw them. */
export interface StorageObservation {
  readonly type: 'storage';
  readonly node: NodeId;
  readonly action: SiteAction | 'full' | 'read-only' | 'slow';
  /** The patterns of the files at which the fault struck. Absent if it affects all files. */
  readonly files?: readonly string[] | undefined;
  /** Absent if the fault has no site, or the node did not reach one. */
  readonly hit?: SiteHit | undefined;
  /** The operations that ran last, oldest first. */
  readonly lastOperations: readonly string[];
  readonly discarded?: DiscardedChanges | undefined;
  /** The calls that a full, read-only or slow disk failed or delayed. */
  readonly affectedCalls?: number | undefined;
  /** The writes that Gong has observed since the load began. Each mapped file counts as one. */
  readonly writes: number;
  /** Why Gong could not read a system call of the node, if that happened. */
  readonly unreadable?: string | undefined;
}

export interface SiteUsage {
  readonly site: string;
  /** The occurrences on all nodes since the load began. */
  readonly count: number;
  /** False if the site has occurred only in restarted processes. */
  readonly isOrdinary: boolean;
}

/** Why changes became durable without a sync. */
const DURABILITY_REASONS = {
  age: 'Linux writes data back after 30 s',
  ordered: 'ext4 writes replaced, rewritten and O_DIRECT files at its next commit',
  amount: 'too much unsynced data',
  'large-mapping': 'its mapping is too large to copy',
  outside: 'outside the data directory',
  'moved-in': 'written outside the data directory, and moved in',
  shifted: 'fallocate moved its contents',
  access: 'Gong may not read or link it',
} as const;

export type DurabilityReason = keyof typeof DURABILITY_REASONS;

export interface DurableFile {
  /** A pattern below the data directory, or an absolute path. */
  readonly file: string;
  readonly reason: DurabilityReason;
}

/** Names a file that became durable without a sync, and the reason. */
export function describeDurableFile({ file, reason }: DurableFile): string {
  return `${file} (${DURABILITY_REASONS[reason]})`;
}

/** The search for the data of a store at the end of a run. It may restart nodes. */
export interface DataSearch {
  /** The search ends when it has found data on one node of each group, or has tried them all. */
  readonly groups: readonly (readonly NodeId[])[];
  /** Resolves when the node responds, has exited, or has had enough time. */
  readonly waitUntilReady: (node: NodeId) => Promise<void>;
}

/** A file holds data if a node changes it under load, and reads it again. */
export interface StoredData {
  /** The nodes that are known to have data on their disks. */
  readonly nodes: readonly NodeId[];
  /** The patterns of the changed files that no restarted node has read, such as diagnostic logs. */
  readonly unreadFiles: readonly string[];
  /** The files with data whose unsynced changes no power failure could discard. */
  readonly untestedFiles: readonly DurableFile[];
  /** A file with data that a container keeps outside its disk. */
  readonly elsewhere?: { readonly node: NodeId; readonly file: string };
}

/** The file operations of all nodes in a run. */
export interface StorageUsage {
  readonly sites: readonly SiteUsage[];
  /** The nodes that have changed a file since the load began. */
  readonly activeNodes: readonly string[];
  /** Whether the running nodes have never replaced, shortened, removed or rewritten a file. Absent in old runs. */
  readonly hasOnlyGrown?: boolean;
  /** The files with changes that Gong cannot see or undo. */
  readonly unobservedFiles: readonly string[];
  /** Those files, and the files with data that became durable without a sync. Absent in old runs. */
  readonly durableFiles?: readonly DurableFile[];
  /** The nodes that may have got an EINTR from the filter. Absent if there are none. */
  readonly interruptedNodes?: readonly string[];
  /** The crash of a node during its first start, if the plan has one. */
  readonly firstStart?: StorageObservation | undefined;
}

export interface SiteFaultRequest {
  readonly nodes: readonly NodeId[];
  readonly action: SiteAction;
  /** By default, the control chooses a point, and prefers rare and untested ones. */
  readonly point?: StoragePoint | undefined;
  /** The points that earlier runs have tested with this action, the least recent first. */
  readonly tested?: readonly string[] | undefined;
  /** If true, the nodes are restarted first, and the fault strikes during their recovery. */
  readonly isInRecovery?: boolean;
  /** See `PlannedFault.provocationNs`. */
  readonly provocationNs?: number | undefined;
  /** See `PlannedFault.siteWaitNs`. */
  readonly siteWaitNs?: number | undefined;
  readonly recovery?: RecoveryCrashes | undefined;
  /** For a power failure: whether a random part of the unsynced changes survives. */
  readonly tears?: boolean;
  readonly random: SeededRandomGenerator;
  /** Ends the wait for a site. */
  readonly signal: AbortSignal;
}
