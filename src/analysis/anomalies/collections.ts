import { PrefixMaximumIndex } from './running-maximum.ts';
import type { Operation } from '../../../checker/index.ts';
import { canonicalJson, asArrayOrEmpty } from '../../../checker/internal.ts';
import { selectConclusiveFinalReads } from './convergence.ts';
import { isRead } from './relaxation.ts';
import type { KeyViolationCollector } from './violation.ts';

/** Finds the duplicate, lost and missed elements of a set or a list whose elements are unique. */
export function findCollectionViolations(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const mutations = operations.filter((each) => !isRead(each));
  const adds = new Map(mutations.map((add) => [canonicalJson(add.input), add]));
  if (adds.size < mutations.length) return operations;
  const reads = operations.filter((each) => isRead(each) && each.outcome === 'ok');
  const elementsOf = ({ output }: Operation): Set<string> =>
    new Set(asArrayOrEmpty(output).map(canonicalJson));
  const lastSeenBy = new Map<string, Operation>();
  const lastSeen = (element: string): number => lastSeenBy.get(element)?.return ?? 0;
  for (const read of reads) {
    const elements = elementsOf(read);
    if (elements.size < asArrayOrEmpty(read.output).length) {
      const all = asArrayOrEmpty(read.output).map(canonicalJson).toSorted();
      const others = [adds.get(all.find((element, i) => element === all[i + 1]) ?? '')];
      evidence.addViolation('duplicate', read, () => 'returned an element twice', {
        name: read.f === 'watch' ? 'event-repeated' : 'applied-twice',
        others,
      });
    }
    for (const each of elements) if (read.return > lastSeen(each)) lastSeenBy.set(each, read);
  }

  const finalReads = selectConclusiveFinalReads(operations, evidence);
  const survivors = new Set(finalReads.flatMap((read) => [...elementsOf(read)]));
  // The elements that no later read returns. The search for further violations ignores them.
  const gone = new Set<string>();
  const [finalRead] = finalReads;
  const nextRead = new PrefixMaximumIndex(
    reads,
    ({ invoke }) => -invoke,
    ({ invoke }) => -invoke,
  );
  for (const [element, add] of adds) {
    if (finalRead === undefined || survivors.has(element)) continue;
    gone.add(element);
    const predicate = (): string => `is a final read and misses ${evidence.describeOperation(add)}`;
    const seenBy = lastSeenBy.get(element);
    if (add.outcome === 'ok') {
      const firstMiss = nextRead.highestBefore(-Math.max(add.return, lastSeen(element)));
      evidence.addViolation('lost-write', finalRead, predicate, { lost: [add], seenBy, firstMiss });
    } else if (seenBy !== undefined) {
      evidence.addViolation(
        'dirty-read',
        finalRead,
        () => `${predicate()}, which an earlier read returned`,
        { others: [add, seenBy] },
      );
    }
  }

  const acknowledged = [...adds].filter(
    ([element, add]) => add.outcome === 'ok' && !gone.has(element),
  );
  for (const read of reads) {
    const elements = elementsOf(read);
    const missed = acknowledged.filter(([e, add]) => add.return < read.invoke && !elements.has(e));
    const unseen = missed.filter(([element]) => lastSeen(element) < read.return);
    const [element, add] = unseen[0] ?? missed[0] ?? [];
    if (element === undefined || add === undefined) continue;
    const kind = unseen.length > 0 ? 'stale-or-lost' : 'stale-read';
    evidence.addViolation(kind, read, () => `missed ${evidence.describeOperation(add)}`, {
      missed: add,
      newestMissed: missed.at(-1)?.[1],
      seenBy: lastSeenBy.get(element),
      isSurvivalUnknown: unseen.length > 0,
      overtakenBy: acknowledged.find(
        ([e, later]) => later.invoke > add.return && elements.has(e),
      )?.[1],
    });
    for (const [each] of unseen) gone.add(each);
  }

  return operations.flatMap((operation) => {
    if (!isRead(operation)) return gone.has(canonicalJson(operation.input)) ? [] : [operation];
    const distinct = new Map(
      asArrayOrEmpty(operation.output).map((each) => [canonicalJson(each), each]),
    );
    const output = [...distinct].filter(([element]) => !gone.has(element)).map(([, each]) => each);
    return operation.outcome === 'ok' ? [{ ...operation, output }] : [];
  });
}
