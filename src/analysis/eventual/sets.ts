import type { Json, Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty } from '../../../checker/internal.ts';
import { countValuesBelow } from '../../lib/binary-search.ts';
import { formatDuration } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { type Evidence, formatValue } from './anomalies.ts';
import { listSome, readerOf } from './history.ts';
import {
  type CheckContext,
  defineObjectModel,
  type EventualRules,
  identify,
  type ObjectHistory,
  type ObjectOutcome,
  type ValueIdentity,
} from './rules.ts';

interface Element {
  readonly value: Json;
  readonly adds: Operation[];
  /** The acknowledged add or the read that first proved the element, and the time of its end. */
  proof: Operation | undefined;
  knownNs: number;
  /** The read that returned the element most recently, and how often it did. */
  lastRead: Operation | undefined;
  copies: number;
  /** The position among the known elements, by `knownNs`; -1 if no operation proved the element. */
  rank: number;
}

/** The final reads that must return an element are those of `reads` from the index `from` on. */
interface Demand {
  readonly element: Element;
  readonly reads: readonly Operation[];
  readonly from: number;
  /** The number of those reads that returned the element, and the first that did not. */
  met: number;
  firstMiss: number;
}

/** A grow-only set: every final read has every known element, and no read has any other value. */
export const eventualSet: EventualRules = defineObjectModel(
  ['add', 'broadcast'],
  ({ f, outcome, output }) =>
    f === 'read' && outcome === 'ok' && output !== null && !Array.isArray(output)
      ? `read returned ${formatValue(output)}, expected a list`
      : undefined,
  checkSet,
);

function checkSet(object: ObjectHistory, context: CheckContext): ObjectOutcome {
  const elements = traceElements(object, context);
  const known = [...elements.values()].filter(({ proof }) => proof !== undefined);
  const byTime = known.toSorted((a, b) => a.knownNs - b.knownNs);
  for (const [rank, element] of byTime.entries()) element.rank = rank;
  const listReturned = ({ output }: Operation): readonly number[] => {
    context.checkBudget();
    return asArrayOrEmpty(output)
      .map((value) => elements.get(identify(value))?.rank ?? -1)
      .filter((rank) => rank >= 0);
  };
  const knownNs = byTime.map((element) => element.knownNs);
  context.delays.recordUnorderedReads(knownNs, object.reads, listReturned);
  const demands = checkFinalReads(byTime, object, listReturned);
  const firstMissOf = ({ reads, firstMiss }: Demand): number => reads[firstMiss]?.id ?? 0;
  const unmet = known
    .flatMap(({ rank }) => demands[rank] ?? [])
    .filter(({ reads, from, met }) => met < reads.length - from)
    .toSorted((a, b) => firstMissOf(a) - firstMissOf(b));
  for (const demand of unmet) reportMissingElement(demand, object, context);
  return { isMeasured: true };
}

/** Visits only the returned elements, because many reads may each miss many elements. */
function checkFinalReads(
  known: readonly Element[],
  { finalReads, finalNs }: ObjectHistory,
  listReturned: (read: Operation) => readonly number[],
): readonly Demand[] {
  const inOrder = finalReads.toSorted((a, b) => a.invokeTime - b.invokeTime);
  const byNode = Map.groupBy(inOrder, ({ node }) => node);
  byNode.delete(undefined);
  const timesByNode = new Map(
    byNode.entries().map(([node, reads]) => [node, reads.map(({ invokeTime }) => invokeTime)]),
  );
  const demands = known.map((element): Demand => {
    const { knownNs, proof } = element;
    if (knownNs < finalNs) return { element, reads: inOrder, from: 0, met: 0, firstMiss: 0 };
    // An add with an unknown outcome may take effect on one node during the final reads.
    const times = timesByNode.get(proof?.node) ?? [];
    let from = countValuesBelow(times, knownNs);
    while (times[from] === knownNs) from++;
    return { element, reads: byNode.get(proof?.node) ?? [], from, met: 0, firstMiss: from };
  });
  for (const read of inOrder) {
    for (const rank of listReturned(read)) {
      const demand = demands[rank];
      if (demand === undefined || demand.element.lastRead === read) continue;
      const { element, reads } = demand;
      element.lastRead = read;
      const isDue =
        reads === inOrder || (reads[0]?.node === read.node && element.knownNs < read.invokeTime);
      if (isDue) demand.met++;
      if (reads[demand.firstMiss] === read) demand.firstMiss++;
    }
  }
  return demands;
}

/** Finds when each element became known, and reports the values that a read must not return. */
function traceElements(
  { key, updates, failedUpdates, reads }: ObjectHistory,
  { anomalies, checkBudget }: CheckContext,
): ReadonlyMap<ValueIdentity, Element> {
  const elements = new Map<ValueIdentity, Element>();
  const prove = (element: Element, proof: Operation): void => {
    if (proof.returnTime >= element.knownNs) return;
    [element.proof, element.knownNs] = [proof, proof.returnTime];
  };
  for (const add of updates) {
    const create = (): Element => ({
      value: add.input,
      adds: [],
      proof: undefined,
      knownNs: Infinity,
      lastRead: undefined,
      copies: 0,
      rank: -1,
    });
    const element = getOrCreate(elements, identify(add.input), create);
    element.adds.push(add);
    prove(element, add);
  }
  const failed = new Map(failedUpdates.map((add) => [identify(add.input), add]));
  const reported = new Set<ValueIdentity>();
  for (const read of reads) {
    checkBudget();
    for (const value of asArrayOrEmpty(read.output)) {
      const id = identify(value);
      const element = elements.get(id);
      const isSent = element !== undefined && (element.adds[0]?.invoke ?? 0) < read.return;
      if (isSent) {
        element.copies = element.lastRead === read ? element.copies + 1 : 1;
        element.lastRead = read;
        prove(element, read);
      }
      if ((isSent && element.copies <= element.adds.length) || reported.has(id)) continue;
      reported.add(id);
      const refused = failed.get(id);
      const [name, ending] = isSent
        ? (['repeated-element', ' more often than it was sent'] as const)
        : refused !== undefined && refused.invoke < read.return
          ? (['failed-update', `, whose ${refused.f} had failed`] as const)
          : (['unsent-value', ', which no client had sent'] as const);
      anomalies.add(
        name,
        () => ({
          key,
          sentence: `a read on ${readerOf(read)} returned ${formatValue(value)}${ending}`,
          operations: [refused ?? element?.adds[0], read],
        }),
        undefined,
        key,
      );
    }
  }
  for (const element of elements.values()) element.lastRead = undefined;
  return elements;
}

function reportMissingElement(
  { element, reads, from, met }: Demand,
  { key, finalReads }: ObjectHistory,
  { anomalies }: CheckContext,
): void {
  const isLost = reads.length - from - met === finalReads.length;
  const describe = (): Evidence => {
    const { value, adds, proof, knownNs } = element;
    const id = identify(value);
    const lacks = ({ output }: Operation): boolean =>
      asArrayOrEmpty(output).every((returned) => identify(returned) !== id);
    const missing = new Set(reads.slice(from).filter(lacks));
    const readers = [...new Set(missing.values().map(readerOf))];
    const [first] = missing;
    const age = formatDuration((first?.invokeTime ?? 0) - knownNs);
    const event = proof?.f === 'read' ? 'first read' : 'acknowledged';
    return {
      key,
      sentence: `${formatValue(value)} is missing on ${listSome(readers)}, ${age} after it was ${event}`,
      operations: [adds[0], proof, finalReads.find((read) => !missing.has(read)), first],
    };
  };
  anomalies.add(isLost ? 'lost-element' : 'missing-element', describe, element.adds[0], key);
}
