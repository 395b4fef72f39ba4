/** The parts of Jepsen's entries that the readers of histories do not keep. */
import type { FormatName, Json } from '../../../checker/index.ts';
import {
  asArrayOrEmpty,
  asObjectOrEmpty,
  type EntryObserver,
  type ObservedEntry,
} from '../../../checker/internal.ts';
import { FINAL_READS_EVENT_NAME } from '../../results/eventual.ts';
import type { LoadedHistory } from '../histories/read.ts';
import { createLineMapper } from '../judge/choose-model.ts';

export interface Annotation {
  /** `:final? true` */
  readonly isFinal?: true;
  /** `:seek-to-beginning? true` */
  readonly seeksToStart?: true;
  /** The keys in `:rebalance-log`. */
  readonly rebalancedKeys?: readonly string[];
  /** The steps in the completion of an operation that did not succeed. */
  readonly partialResult?: Json;
  /** Whether an operation of the nemesis ended with an exception. */
  readonly hasThrown?: true;
}

export interface FailedRead {
  readonly process: number;
  readonly node: string | undefined;
  readonly key: string | undefined;
  /** NaN if the time is unknown. */
  readonly invokeTime: number;
  readonly isFinal: boolean;
}

export interface Annotations {
  /** @param index - the position of an invocation or of a nemesis event */
  readonly at: (index: number) => Annotation | undefined;
  readonly failedReads: readonly FailedRead[];
  /** False if the format has no place for flags, as in Jepsen's text logs. */
  readonly hasFlags: boolean;
}

export const NO_ANNOTATIONS: Annotations = { at: () => undefined, failedReads: [], hasFlags: true };

const ANNOTATION_FIELDS = ['final?', 'seek-to-beginning?', 'rebalance-log'];

/** An invocation, or an entry that has none. */
interface PlacedEntry {
  readonly entry: ObservedEntry;
  readonly ordinal: number;
  readonly line: number;
}

/** Collects the annotations of a history while its files are read. */
export class AnnotationCollector {
  readonly #files = new Map<string, FileAnnotations>();
  #hasFlags = true;

  /** A second reading of a file replaces the first. */
  readonly createObserver = (path: string, format: FormatName): EntryObserver => {
    const file = new FileAnnotations();
    this.#files.set(path, file);
    this.#hasFlags &&= format !== 'txt' && format !== 'log';
    return file;
  };

  finish(history: LoadedHistory): Annotations {
    const { nemesis, events, isRearranged = false, fileOf } = history;
    if (events === 0 || nemesis.some(({ f }) => f === FINAL_READS_EVENT_NAME))
      return NO_ANNOTATIONS;
    const hasFlags = this.#hasFlags;
    const byPath = new Map(
      [...this.#files].filter(([, file]) => file.hasFinalField || !isPlain(history)),
    );
    const files = [...byPath.values()];
    const first = files.find(({ entries }) => entries > 0);
    if (first === undefined) return { ...NO_ANNOTATIONS, hasFlags };
    const failedReads = files.flatMap((file) => file.listFailedReads(history));
    if (!isRearranged && first.entries === events)
      return { at: (index) => first.byOrdinal.get(index), failedReads, hasFlags };
    if (files.some(({ hasSharedLines }) => hasSharedLines))
      return { ...NO_ANNOTATIONS, failedReads, hasFlags };
    const lineOf = createLineMapper(history);
    const at = (index: number): Annotation | undefined =>
      (fileOf ? byPath.get(fileOf(index)) : first)?.byLine.get(lineOf(index));
    return { at, failedReads, hasFlags };
  }
}

/** Whether a history has no faults, failures, unknown fields, transactions or consumers. */
function isPlain({ nemesis, failed, fields, columns }: LoadedHistory): boolean {
  return (
    nemesis.length + failed + (fields?.ignored.length ?? 0) === 0 &&
    !columns.functions.some((f) => f === 'txn' || f === 'assign' || f === 'subscribe')
  );
}

class FileAnnotations implements EntryObserver {
  readonly fields = ANNOTATION_FIELDS;
  readonly byOrdinal = new Map<number, Annotation>();
  readonly byLine = new Map<number, Annotation>();
  entries = 0;
  hasSharedLines = false;
  hasFinalField = false;
  /** The pending invocation of each process. */
  readonly #pending = new Map<Json, PlacedEntry | undefined>();
  readonly #failedReads: PlacedEntry[] = [];
  #lastLine = 0;

  observe(entry: ObservedEntry, line: number): void {
    const { process = null, type, f } = entry;
    const ordinal = this.entries++;
    this.hasSharedLines ||= line === this.#lastLine;
    this.hasFinalField ||= entry['final?'] !== undefined;
    this.#lastLine = line;
    const name = typeof process === 'object' ? JSON.stringify(process) : process;
    const isInvocation = type === 'invoke' && process !== 'nemesis';
    const invocation = (isInvocation ? undefined : this.#pending.get(name)) ?? {
      entry,
      ordinal,
      line,
    };
    this.#pending.set(name, isInvocation ? invocation : undefined);
    if (type === 'fail' && f === 'read') this.#failedReads.push(invocation);
    const more = describeEntry(entry);
    if (more === undefined) return;
    const annotation = { ...this.byOrdinal.get(invocation.ordinal), ...more };
    this.byOrdinal.set(invocation.ordinal, annotation);
    this.byLine.set(invocation.line, annotation);
  }

  listFailedReads({ clock, shape, columns }: LoadedHistory): readonly FailedRead[] {
    return this.#failedReads.flatMap(({ entry, ordinal }) => {
      const { process, node, time, value } = entry;
      // The number of a renamed process would not match that of its successful reads.
      if (typeof process !== 'number' || columns.processNames !== undefined) return [];
      const key = shape?.isIndependent === true ? asArrayOrEmpty(value)[0] : entry['key'];
      return {
        process,
        node: typeof node === 'string' ? node : undefined,
        key: key === undefined || key === null ? undefined : formatKey(key),
        invokeTime: clock ? Number(time ?? NaN) * clock.nsPerUnit - Number(clock.zeroNs) : NaN,
        isFinal: this.byOrdinal.get(ordinal)?.isFinal === true,
      };
    });
  }
}

function describeEntry(entry: ObservedEntry): Annotation | undefined {
  const { process, type, f } = entry;
  if (process === 'nemesis')
    return (entry['error'] ?? entry['exception'] ?? null) === null
      ? undefined
      : { hasThrown: true };
  const isFinal = entry['final?'] === true;
  const seeksToStart = entry['seek-to-beginning?'] === true;
  const isPartial =
    (type === 'fail' || type === 'info') && (f === 'txn' || f === 'send' || f === 'poll');
  const rebalances = entry['rebalance-log'];
  if (!isFinal && !seeksToStart && !isPartial && rebalances === undefined) return undefined;
  const rebalancedKeys = asArrayOrEmpty(rebalances).flatMap((event) =>
    asArrayOrEmpty(asObjectOrEmpty(event)['keys']).map(formatKey),
  );
  return {
    ...(isFinal && { isFinal }),
    ...(seeksToStart && { seeksToStart }),
    ...(rebalancedKeys.length > 0 && { rebalancedKeys }),
    ...(isPartial && { partialResult: entry['value'] ?? null }),
  };
}

/** Jepsen's keys are integers, and Maelstrom's are strings. */
export function formatKey(key: Json): string {
  return typeof key === 'object' ? JSON.stringify(key) : String(key);
}
