import { sliceColumns, type GroupedColumns } from '../history/by-key.ts';
import { NONE, DenseIdMap } from '../engines/numbering.ts';
import { NEVER, type Columns } from '../history/table.ts';
import { NULL_VALUE_ID } from '../history/values.ts';
import { ElementCounter, type SomeElements } from './element-count.ts';

/** Latency quantiles, in nanoseconds. */
export interface Latencies {
  readonly medianNs: number;
  readonly p99Ns: number;
  readonly maxNs: number;
}

/** The fate of set elements, counted per set and summed over all keys. */
export interface SetElements {
  readonly type: 'set';
  /** The numbers of elements with an invoked add and with an acknowledged add. */
  readonly attempted: number;
  readonly acknowledged: number;
  /** The number of elements that every read returns from some point on. */
  readonly stable: number;
  /** Stable elements that a read missed after they had been acknowledged or read. */
  readonly stale: SomeElements;
  /** Elements that were acknowledged or read, but that every read misses from some point on. */
  readonly lost: SomeElements;
  /** Elements that no read returned, and after whose acknowledgement no read began. */
  readonly neverRead: SomeElements;
  /** Elements that were read but never added. */
  readonly unexpected: SomeElements;
  /**
   * The time from when a stable element was known to exist until the last read that missed it. Null
   * if no element is stable or the history has no timestamps.
   */
  readonly stableLatency: Latencies | null;
  /** The time from when a lost element was known to exist until the last read that returned it. */
  readonly lostLatency: Latencies | null;
}

/**
 * Tracks each set element through all reads, in time linear in the size of their results. A
 * linearizable set has no lost, stale or unexpected elements.
 */
export function setElements({ columns, starts }: GroupedColumns): SetElements {
  const counts: SetElementCounters = {
    attempted: 0,
    acknowledged: 0,
    stable: 0,
    stale: new ElementCounter(),
    lost: new ElementCounter(),
    neverRead: new ElementCounter(),
    unexpected: new ElementCounter(),
    stableNs: [],
    lostNs: [],
  };
  for (let part = 0; part < starts.length - 1; part++) {
    const set = sliceColumns(columns, starts[part] as number, starts[part + 1] as number);
    countSetElements(set, counts);
  }
  const { attempted, acknowledged, stable, stableNs, lostNs } = counts;
  // A history without timestamps has positions in its time columns.
  const hasTimes = columns.linesForTimes === undefined;
  return {
    type: 'set',
    attempted,
    acknowledged,
    stable,
    stale: counts.stale.countAndExamples,
    lost: counts.lost.countAndExamples,
    neverRead: counts.neverRead.countAndExamples,
    unexpected: counts.unexpected.countAndExamples,
    stableLatency: hasTimes ? latencyQuantiles(stableNs) : null,
    lostLatency: hasTimes ? latencyQuantiles(lostNs) : null,
  };
}

interface SetElementCounters {
  attempted: number;
  acknowledged: number;
  stable: number;
  readonly stale: ElementCounter;
  readonly lost: ElementCounter;
  readonly neverRead: ElementCounter;
  readonly unexpected: ElementCounter;
  readonly stableNs: number[];
  readonly lostNs: number[];
}

/** The observations of one element. Operations are given as row numbers, or NONE. */
interface ElementObservations {
  readonly id: number;
  isAdded: boolean;
  isAcknowledged: boolean;
  /** The add or read whose completion first proved that the element exists. */
  known: number;
  /** The last read (by invocation) that returned the element, and the last that missed it. */
  lastSeen: number;
  lastMissed: number;
}

function countSetElements(set: Columns, counts: SetElementCounters): void {
  const { invoke, return: returns, invokeTime, returnTime } = set;
  const traces = collectObservations(set);
  for (const { id, isAdded, isAcknowledged, known, lastSeen, lastMissed } of traces) {
    if (isAdded) counts.attempted++;
    else counts.unexpected.add(set, id);
    if (isAcknowledged) counts.acknowledged++;
    // A read may miss an element if it began before the element was known to exist.
    const isMissed =
      known !== NONE &&
      lastMissed !== NONE &&
      (invoke[lastMissed] as number) > (returns[known] as number);
    const isLost = isMissed && lastMissed > lastSeen;
    const since = known === NONE ? 0 : (returnTime[known] as number);
    const until = isLost ? lastSeen : isMissed ? lastMissed : NONE;
    const ns = until === NONE ? 0 : Math.max(0, (invokeTime[until] as number) - since);
    if (isLost) {
      counts.lost.add(set, id);
      counts.lostNs.push(ns);
    } else if (lastSeen === NONE) {
      counts.neverRead.add(set, id);
    } else {
      counts.stable++;
      counts.stableNs.push(ns);
      if (isMissed) counts.stale.add(set, id);
    }
  }
}

function collectObservations(set: Columns): readonly ElementObservations[] {
  const { size, f, input, output, values, return: returns } = set;
  const add = set.functions.indexOf('add');
  const reads: number[] = [];
  const results = new Set<number>();
  for (let row = 0; row < size; row++) {
    if (f[row] === add || returns[row] === NEVER) continue;
    reads.push(row);
    results.add(output[row] as number);
  }
  const elementsOf = (id: number): Int32Array => values.elements(id) ?? new Int32Array(0);
  const numbers = new DenseIdMap([input, ...Array.from(results, elementsOf)], NULL_VALUE_ID);
  const traces: ElementObservations[] = [];
  const getTrace = (id: number): ElementObservations => {
    const known = traces[numbers.getOrAssignNumber(id)];
    if (known !== undefined) return known;
    const unknown = { known: NONE, lastSeen: NONE, lastMissed: NONE };
    const trace = { id, isAdded: false, isAcknowledged: false, ...unknown };
    traces.push(trace);
    return trace;
  };
  const markKnown = (trace: ElementObservations, row: number): void => {
    const isEarlier =
      trace.known === NONE || (returns[row] as number) < (returns[trace.known] as number);
    if (isEarlier) trace.known = row;
  };
  for (let row = 0; row < size; row++) {
    if (f[row] !== add) continue;
    const trace = getTrace(input[row] as number);
    trace.isAdded = true;
    if (returns[row] === NEVER) continue;
    trace.isAcknowledged = true;
    markKnown(trace, row);
  }
  // Consecutive reads with the same result are handled together, which is common with few adds.
  for (let first = 0, next: number; first < reads.length; first = next) {
    const result = output[reads[first] as number] as number;
    let soonest = reads[first] as number;
    for (next = first + 1; next < reads.length; next++) {
      const row = reads[next] as number;
      if (output[row] !== result) break;
      if ((returns[row] as number) < (returns[soonest] as number)) soonest = row;
    }
    const before = reads[first - 1] ?? NONE;
    const last = reads[next - 1] as number;
    for (const id of elementsOf(result)) {
      if (id === NULL_VALUE_ID) continue;
      const trace = getTrace(id);
      if (trace.lastSeen !== before) trace.lastMissed = before;
      trace.lastSeen = last;
      markKnown(trace, soonest);
    }
  }
  const last = reads.at(-1) ?? NONE;
  for (const trace of traces) if (trace.lastSeen !== last) trace.lastMissed = last;
  return traces;
}

function latencyQuantiles(all: number[]): Latencies | null {
  if (all.length === 0) return null;
  const sorted = Float64Array.from(all).sort();
  const at = (share: number): number =>
    sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] as number;
  return { medianNs: at(0.5), p99Ns: at(0.99), maxNs: at(1) };
}
