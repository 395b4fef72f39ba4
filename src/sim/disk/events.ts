import { assertNever } from '../../lib/assert.ts';

export type DiskOperation =
  'list' | 'read' | 'append' | 'allocate' | 'sync' | 'rename' | 'remove' | 'sync-directory';

/**
 * What survives of an unsynced write: nothing, a prefix, everything, or all but some sectors. A
 * missing sector keeps its old content, which is zeros in preallocated space and beyond the old
 * end.
 */
export type TornWriteShape = 'none' | 'prefix' | 'whole' | 'holes';

/** Whether an unsynced directory change survived a power failure. */
export interface NameChangeOutcome {
  readonly change: 'create' | 'rename' | 'remove';
  /** The name that was added or removed. */
  readonly name: string;
  readonly survived: boolean;
}

/** What survived of one unsynced append or preallocation. */
export interface WriteOutcome {
  readonly name: string;
  /** The size of the write. */
  readonly bytes: number;
  readonly shape: TornWriteShape;
}

/** The effect of a power failure. Both lists are empty if everything was synced. */
export interface PowerLossReport {
  readonly writes: readonly WriteOutcome[];
  readonly names: readonly NameChangeOutcome[];
}

/**
 * An event of a simulated disk. `call` is emitted before the call takes effect, so an observer can
 * kill the process at exactly that call by detaching its handle. `synced` is emitted before the
 * sync returns.
 */
export type DiskEvent =
  | { readonly type: 'call'; readonly operation: DiskOperation; readonly name: string }
  /** `bytes` is the length of the file's prefix that survives any crash. */
  | { readonly type: 'synced'; readonly name: string; readonly bytes: number }
  | { readonly type: 'directory-synced' }
  | {
      readonly type: 'failed';
      readonly operation: DiskOperation;
      readonly name: string;
      readonly code: 'EIO' | 'ENOSPC';
    }
  /** Emitted after a power failure or a failed sync. */
  | { readonly type: 'write-fate'; readonly fate: WriteOutcome }
  | { readonly type: 'name-fate'; readonly fate: NameChangeOutcome }
  /** The process died, and its unsynced bytes stay in the page cache. */
  | { readonly type: 'cache-kept'; readonly name: string; readonly bytes: number }
  /** A read returned cached bytes that a failed sync had dropped. */
  | { readonly type: 'ghost-read'; readonly name: string }
  /** The cache evicted bytes that a failed sync had dropped, so reads no longer return them. */
  | { readonly type: 'evicted'; readonly name: string }
  | { readonly type: 'flipped'; readonly name: string; readonly at: number }
  /** All files were deleted. */
  | { readonly type: 'erased' }
  /** `borrowed` replaces the files with another node's, and `given-back` restores them. */
  | { readonly type: 'borrowed' }
  | { readonly type: 'given-back' };

/** Receives every disk event, for invariants, coverage and traces. */
export type DiskObserver = (event: DiskEvent) => void;

/** The disk behaviours that a large search must reach at least once. */
export const DISK_COUNTERS = [
  'torn-none',
  'torn-prefix',
  'torn-whole',
  'torn-holes',
  'name-kept',
  'name-lost',
  'cache-kept',
  'ghost-read',
  'cache-evicted',
  'sync-failed',
  'directory-sync-failed',
  'read-failed',
  'disk-full',
  'bit-flipped',
  'allocation-failed',
  'directory-lost',
  'directory-copied',
  'directory-given-back',
] as const;

export type DiskCounter = (typeof DISK_COUNTERS)[number];

/** Returns the coverage counter of an event, if any. */
export function diskCounterOf(event: DiskEvent): DiskCounter | undefined {
  switch (event.type) {
    case 'write-fate':
      return `torn-${event.fate.shape}`;
    case 'name-fate':
      return event.fate.survived ? 'name-kept' : 'name-lost';
    case 'cache-kept':
      return 'cache-kept';
    case 'ghost-read':
      return 'ghost-read';
    case 'evicted':
      return 'cache-evicted';
    case 'failed':
      return failureCounter(event.operation);
    case 'flipped':
      return 'bit-flipped';
    case 'erased':
      return 'directory-lost';
    case 'borrowed':
      return 'directory-copied';
    case 'given-back':
      return 'directory-given-back';
    case 'call':
    case 'synced':
    case 'directory-synced':
      return undefined;
    default:
      return assertNever(event);
  }
}

function failureCounter(operation: DiskOperation): DiskCounter | undefined {
  switch (operation) {
    case 'sync':
      return 'sync-failed';
    case 'sync-directory':
      return 'directory-sync-failed';
    case 'read':
      return 'read-failed';
    case 'append':
      return 'disk-full';
    case 'allocate':
      return 'allocation-failed';
    case 'list':
    case 'rename':
    case 'remove':
      return undefined;
    default:
      return assertNever(operation);
  }
}

/** Returns the trace text that follows the counter name of an event. */
export function diskEventDetail(event: DiskEvent): string {
  switch (event.type) {
    case 'write-fate':
      return `${event.fate.name}, ${event.fate.bytes} bytes`;
    case 'name-fate':
      return `${event.fate.change} ${event.fate.name}`;
    case 'cache-kept':
      return `${event.name}, ${event.bytes} bytes`;
    case 'flipped':
      return `${event.name} at byte ${event.at}`;
    case 'failed':
      return `${event.operation} ${event.name}`.trimEnd();
    case 'ghost-read':
    case 'evicted':
    case 'call':
    case 'synced':
      return event.name;
    case 'directory-synced':
    case 'erased':
    case 'borrowed':
    case 'given-back':
      return '';
    default:
      return assertNever(event);
  }
}
