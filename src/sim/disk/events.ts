import { assertNever } from '../../lib/assert.ts';
import type { EnvironmentEventKind } from '../coverage/names.ts';

export type DiskOperation =
  | 'list'
  | 'read'
  | 'append'
  | 'allocate'
  | 'sync'
  | 'rename'
  | 'remove'
  | 'sync-directory';

/**
 * What survives of an unsynced write: nothing, a prefix, everything, or all but some sectors. A
 * missing sector keeps its old content, which is zeros in preallocated space and beyond the old
 * end.
 */
export type TornWriteShape = 'none' | 'prefix' | 'whole' | 'holes';

/** Whether an unsynced directory change survived a power failure. */
export interface DirectoryChangeSurvival {
  readonly change: 'create' | 'rename' | 'remove';
  /** The name that was added or removed. */
  readonly name: string;
  readonly survived: boolean;
}

/** What survived of one unsynced append or preallocation. */
export interface TornWriteOutcome {
  readonly name: string;
  /** The size of the write. */
  readonly bytes: number;
  readonly shape: TornWriteShape;
}

/** The effect of a power failure. Both lists are empty if everything was synced. */
export interface PowerLossReport {
  readonly writes: readonly TornWriteOutcome[];
  readonly names: readonly DirectoryChangeSurvival[];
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
  | { readonly type: 'write-fate'; readonly fate: TornWriteOutcome }
  | { readonly type: 'name-fate'; readonly fate: DirectoryChangeSurvival }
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

const FAILURE_KIND_BY_OPERATION: Partial<Record<DiskOperation, EnvironmentEventKind>> = {
  sync: 'sync-failed',
  'sync-directory': 'directory-sync-failed',
  read: 'read-failed',
  append: 'disk-full',
  allocate: 'allocation-failed',
};

/** Returns the coverage counter and the trace text of an event, or undefined for a routine one. */
export function describeDiskEvent(
  event: DiskEvent,
): { readonly kind: EnvironmentEventKind; readonly detail: string } | undefined {
  switch (event.type) {
    case 'write-fate': {
      const { shape, name, bytes } = event.fate;
      return { kind: `torn-${shape}`, detail: `${name}, ${bytes} bytes` };
    }
    case 'name-fate': {
      const { survived, change, name } = event.fate;
      return { kind: survived ? 'name-kept' : 'name-lost', detail: `${change} ${name}` };
    }
    case 'cache-kept':
      return { kind: 'cache-kept', detail: `${event.name}, ${event.bytes} bytes` };
    case 'ghost-read':
      return { kind: 'ghost-read', detail: event.name };
    case 'evicted':
      return { kind: 'cache-evicted', detail: event.name };
    case 'failed': {
      const kind = FAILURE_KIND_BY_OPERATION[event.operation];
      return kind && { kind, detail: `${event.operation} ${event.name}`.trimEnd() };
    }
    case 'flipped':
      return { kind: 'bit-flipped', detail: `${event.name} at byte ${event.at}` };
    case 'erased':
      return { kind: 'directory-lost', detail: '' };
    case 'borrowed':
      return { kind: 'directory-copied', detail: '' };
    case 'given-back':
      return { kind: 'directory-given-back', detail: '' };
    case 'call':
    case 'synced':
    case 'directory-synced':
      return undefined;
    default:
      return assertNever(event);
  }
}
