export const REGISTER_VIOLATIONS = ['alternating reads', 'stale read', 'lost write'] as const;

/** The options of a generated history. Equal options give equal histories. */
export interface HistoryOptions {
  readonly object: 'register' | 'kv' | 'queue' | 'stack' | 'set' | 'lock' | 'transactions';
  readonly seed: number;
  /** The number of invocations, over all keys. */
  readonly operations: number;
  /** The number of clients for each key. Every client is always busy. */
  readonly clients: number;
  /** The number of independent objects. The default, 0, means one object without a key. */
  readonly keys?: number;
  /** The number of keys in a `kv` store (default 1). All clients share them. */
  readonly storeKeys?: number;
  /** Register values are drawn from 1 to this number. By default every write has a unique value. */
  readonly values?: number;
  /** The share of CAS on a register (default 0). Reads and writes share the rest evenly. */
  readonly casShare?: number;
  /** Whether a CAS that finds another value completes with `applied: false` instead of `fail`. */
  readonly isCasObserved?: boolean;
  /** The share of reads on a set (default 0.0001). */
  readonly readShare?: number;
  /** The share of operations that end `info` (default 0). Some take effect, possibly much later. */
  readonly crashRate?: number;
  /**
   * Plants one violation at this share of the history: a stale read, a lost element, a missed add,
   * or two lock holders.
   */
  readonly violationAt?: number;
  /** The kind of violation in a register with few values (default `stale read`). */
  readonly violation?: (typeof REGISTER_VIOLATIONS)[number];
  /** Whether a queue or a stack returns its lost element a little later, out of order. */
  readonly isReordered?: boolean;
  /**
   * The file format: foreign JSON Lines, a CSV row for each event, or a CSV row for each operation.
   * CSV cannot express `applied: false`. The default is Gong's own format.
   */
  readonly layout?: JsonFieldLayout | 'table of events' | 'table';
}

export interface SimulatedOperation {
  readonly f: string;
  /** The key, if the object has several. */
  readonly key?: string;
  /** The argument, as JSON text. */
  readonly input: string;
  /** The position of the invocation in the history. */
  readonly invokedAt: number;
  /** The result as JSON text, once the operation has taken effect. */
  output: string | undefined;
  /** Whether the operation ends `fail`. */
  isFailed: boolean;
  /** Whether the operation completes with `applied: false`. */
  isObservation: boolean;
  /** Whether the operation ends `info`. */
  readonly isCrashed: boolean;
}

export interface InvocationContext {
  readonly client: number;
  readonly position: number;
  readonly isCrashed: boolean;
  /** Whether the history has reached the position of the planted violation. */
  readonly isPlanting: boolean;
}

/** A simulated object that clients operate on. */
export interface SimulatedObject {
  /** Starts an operation. Returns undefined if the client has none to start now. */
  startCall(call: InvocationContext): SimulatedOperation | undefined;
  /** Lets the operation take effect. Returns false if it must wait. */
  tryTakeEffect(call: SimulatedOperation): boolean;
  /** Records that the operation has completed or timed out. */
  onCallEnded(call: SimulatedOperation, position: number): void;
  /** Returns the results of planted reads that follow each other with no other event in between. */
  takeReadBurst?(): readonly string[];
}

/** JSON Lines as other tools write them: with spaces, and with two unknown fields. */
export interface JsonFieldLayout {
  /** The order of the fields. Fields that are not listed are omitted. */
  readonly order: readonly (keyof typeof EXTRA_JSON_FIELD_VALUES | EventFieldName)[];
}

type EventFieldName = 'index' | 'time' | 'type' | 'process' | 'f' | 'key' | 'value' | 'applied';

export const EXTRA_JSON_FIELD_VALUES = {
  host: '"db-1.example"',
  request: '{"attempt": 1, "tags": ["a", null]}',
} as const;
