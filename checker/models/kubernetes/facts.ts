import type { Json } from '../../history/history.ts';
import { asObjectOrEmpty, asArrayOrEmpty } from '../../history/json.ts';
import {
  type Bookmark,
  type Call,
  isWithoutRevision,
  isWrite,
  type StoredObject,
  type WatchEvent,
  watchMessagesOf,
  type WatchRequest,
  type WriteRequest,
} from './calls.ts';
import { groupBy } from '../../iterables.ts';

/** An inclusive range of revisions in which an object did not change. */
export interface UnchangedRevisionRange {
  readonly name: string;
  readonly from: number;
  readonly to: number;
  /** The revision of the object's last change; 0 if it is absent. */
  readonly mod: number;
  /** Undefined if the operation does not reveal the value, in which case `lease` is unknown too. */
  readonly value?: Json | undefined;
  readonly lease?: string | undefined;
  /** The `mod` that the change at `from` replaced, if the operation reports that change. */
  readonly previous?: number | undefined;
  /** Whether the span is implied by a write or an event at the next revision. */
  readonly isReplaced?: boolean | undefined;
}

/** The observations that one operation makes about its namespace. */
export interface OperationObservations<C extends Call = Call> {
  readonly call: C;
  /** The revision of the response, or of a watch's last event or bookmark, if there is one. */
  readonly revision?: number | undefined;
  /** The oldest revision that the operation observes. */
  readonly oldest: number;
  readonly spans: readonly UnchangedRevisionRange[];
  /** A write that took effect, or may have. */
  readonly write?: WriteRequest | undefined;
  readonly watch?: WatchObservations | undefined;
  /** True for a watch and for a list from a cache, which may be older than earlier responses. */
  readonly mayLag: boolean;
}

interface WatchObservations {
  readonly after: number;
  readonly events: readonly WatchEvent[];
  /** The events and bookmarks, in the order of delivery. */
  readonly messages: readonly (WatchEvent | Bookmark)[];
}

/** Extracts the observations of a well-formed call. */
export function extractObservations<C extends Call>(call: C): OperationObservations<C> {
  const { revision, spans, write, watch } = extractResponseFacts(call);
  const oldest = spans.reduce(
    (least, { from }) => Math.min(least, from),
    watch?.after ?? revision ?? Infinity,
  );
  const mayLag =
    watch !== undefined || (call.f === 'list' && asObjectOrEmpty(call.output)['cached'] === true);
  return { call, revision, oldest, spans: spans.map(normalizeFieldOrder), write, watch, mayLag };
}

/** Gives all spans the same fields in the same order, which makes comparing them faster. */
function normalizeFieldOrder(span: UnchangedRevisionRange): UnchangedRevisionRange {
  const { name, from, to, mod, value, lease, previous, isReplaced } = span;
  return { name, from, to, mod, value, lease, previous, isReplaced };
}

type ResponseObservations = Omit<OperationObservations, 'call' | 'oldest' | 'mayLag'>;

function extractResponseFacts(call: Call): ResponseObservations {
  const { f, input, output, outcome, applied } = call;
  const write = input as WriteRequest;
  if (outcome === 'info' || f === 'grant') {
    return isWrite(f) ? { spans: [], write } : { spans: [] };
  }
  if (isWithoutRevision(call)) return applied ? { spans: [], write } : { spans: [] };
  if (f === 'watch') return extractWatchFacts(call);
  const revision = Number(asObjectOrEmpty(output)['revision']);
  if (f === 'revoke') return { revision, spans: [] };
  if (f === 'list' || !applied) {
    const objects = asArrayOrEmpty(asObjectOrEmpty(output)['objects']) as readonly StoredObject[];
    const spans = objects.map(({ name, mod, value, lease }): UnchangedRevisionRange => {
      return { name, mod, value, lease, from: mod, to: revision };
    });
    if (!applied && spans.length === 0) spans.push(absentObjectSpan(write.name, revision));
    return { revision, spans };
  }
  const value = f === 'delete' ? null : (write.value ?? null);
  const event = { ...write, value, mod: revision, previous: write.mod ?? 0 };
  return { revision, write, spans: spansAroundEvent(event, { from: revision - 1, to: revision }) };
}

export function isDeletionWithoutRevision(
  one: OperationObservations,
): one is OperationObservations & { readonly write: WriteRequest } {
  return one.write !== undefined && one.revision === undefined && one.call.outcome === 'ok';
}

/** Returns the span in which a consistent list shows the version that such a deletion removed. */
export function findDeletedVersion(
  list: OperationObservations,
  deletion: OperationObservations,
): UnchangedRevisionRange | undefined {
  if (list.call.f !== 'list' || list.mayLag || !isDeletionWithoutRevision(deletion))
    return undefined;
  return list.spans.find(
    ({ name, mod }) => name === deletion.write.name && mod === deletion.write.mod,
  );
}

export function absentObjectSpan(name: string, revision: number): UnchangedRevisionRange {
  return normalizeFieldOrder({ name, mod: 0, from: revision, to: revision });
}

/** A watch proves that nothing changed between its events, but nothing about later revisions. */
function extractWatchFacts(call: Call): ResponseObservations {
  const { after, objects = [] } = call.input as WatchRequest;
  const messages = watchMessagesOf(call.output) as WatchObservations['messages'];
  const events = messages.filter((message) => 'mod' in message);
  const revision = messages.reduce<number | undefined>(
    (newest, message) => Math.max(newest ?? 0, 'mod' in message ? message.mod : message.bookmark),
    undefined,
  );
  const unchanged = objects.flatMap(({ name, mod }) => {
    const next = events.find((event) => event.name === name);
    // The span before such an event says the same.
    if (revision === undefined || next?.previous === mod) return [];
    return {
      name,
      mod,
      from: mod,
      to: next === undefined ? Math.max(after, revision) : next.mod - 1,
    };
  });
  const spans = [...groupBy(events, ({ name }) => name).values()].flatMap((its) =>
    its.flatMap((event, i) => {
      const next = its[i + 1];
      const to = next === undefined ? (revision ?? event.mod) : next.mod - 1;
      return spansAroundEvent(event, { from: its[i - 1]?.mod ?? after, to });
    }),
  );
  return { revision, spans: [...spans, ...unchanged], watch: { after, events, messages } };
}

/** Returns the spans before and after an event, which is the object's only change in the range. */
function spansAroundEvent(
  event: WatchEvent,
  { from, to }: Pick<UnchangedRevisionRange, 'from' | 'to'>,
): readonly UnchangedRevisionRange[] {
  const { name, mod, value, lease, previous } = event;
  return [
    { name, mod: previous, from: previous === 0 ? from : previous, to: mod - 1, isReplaced: true },
    value === null
      ? { name, mod: 0, from: mod, to, previous }
      : { name, mod, from: mod, to, previous, value, lease },
  ];
}
