/** Events within this distance of their sorted position are moved by insertion sort. */
const INSERTION_SORT_SHIFT_MAX = 32;

/**
 * Sorts the events of operations by time. At equal timestamps, invocations come before completions:
 * the true order is unknown, and assuming concurrency causes no false violation. Operations without
 * duration start first, because a client may have run one and then started the next. Other ties
 * keep the order of the operations.
 *
 * This is a natural merge sort, because most histories consist of nearly sorted runs.
 *
 * @param times - operation i starts at index 2·i and ends at 2·i+1; a missing end is Infinity
 * @param fractions - tie breakers, in the same layout
 * @returns 2·i for a start and 2·i+1 for an end
 */
export function eventsByTime(times: Float64Array, fractions?: Float64Array): Int32Array {
  const hasZeroDuration = (begin: number): boolean =>
    times[begin] === times[begin + 1] && fractions?.[begin] === fractions?.[begin + 1];
  const isAfter = (one: number, other: number): boolean => {
    const difference = (times[one] as number) - (times[other] as number);
    if (difference !== 0) return difference > 0;
    if (fractions !== undefined) {
      const rest = (fractions[one] as number) - (fractions[other] as number);
      if (rest !== 0) return rest > 0;
    }
    if (((one | other) & 1) === 1) return (one & 1) > (other & 1);
    return hasZeroDuration(other) && !hasZeroDuration(one);
  };
  let events: Int32Array = listStartsThenEnds(times);
  let starts = buildSortedRuns(events, isAfter);
  if (starts.length <= 2) return events;
  let merged: Int32Array = new Int32Array(events.length);
  while (starts.length > 2) {
    starts = mergeAdjacentRuns(events, merged, starts, isAfter);
    [events, merged] = [merged, events];
  }
  return events;
}

type EventOrderPredicate = (one: number, other: number) => boolean;

function listStartsThenEnds(times: Float64Array): Int32Array {
  let ends = 0;
  for (let end = 1; end < times.length; end += 2) if (times[end] !== Infinity) ends++;
  const events = new Int32Array(times.length / 2 + ends);
  let next = 0;
  for (let begin = 0; begin < times.length; begin += 2) events[next++] = begin;
  for (let end = 1; end < times.length; end += 2) if (times[end] !== Infinity) events[next++] = end;
  return events;
}

/** Insertion-sorts nearby events. Returns the start of each sorted run, and the total length. */
function buildSortedRuns(events: Int32Array, isAfter: EventOrderPredicate): readonly number[] {
  const starts = [0];
  let start = 0;
  for (let i = 1; i < events.length; i++) {
    const event = events[i] as number;
    if (
      i - start > INSERTION_SORT_SHIFT_MAX &&
      isAfter(events[i - INSERTION_SORT_SHIFT_MAX] as number, event)
    ) {
      start = i;
      starts.push(i);
      continue;
    }
    let at = i;
    for (; at > start && isAfter(events[at - 1] as number, event); at--) {
      events[at] = events[at - 1] as number;
    }
    events[at] = event;
  }
  return events.length === 0 ? starts : [...starts, events.length];
}

/** Merges adjacent runs. Returns the start of each merged run, and the total length. */
function mergeAdjacentRuns(
  from: Int32Array,
  to: Int32Array,
  starts: readonly number[],
  isAfter: EventOrderPredicate,
): readonly number[] {
  const parts: number[] = [];
  const { length } = from;
  for (let part = 0; part < starts.length - 1; part += 2) {
    let next = starts[part] as number;
    parts.push(next);
    const middle = starts[part + 1] as number;
    const end = starts[part + 2] ?? length;
    let [left, right] = [next, middle];
    while (left < middle && right < end) {
      const isRight = isAfter(from[left] as number, from[right] as number);
      to[next++] = from[isRight ? right++ : left++] as number;
    }
    while (left < middle) to[next++] = from[left++] as number;
    while (right < end) to[next++] = from[right++] as number;
  }
  parts.push(length);
  return parts;
}
