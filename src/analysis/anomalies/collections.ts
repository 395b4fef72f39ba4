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
  const lastSeen = new Map<string, number>();
  for (const read of reads) {
    const elements = elementsOf(read);
    if (elements.size < asArrayOrEmpty(read.output).length) {
      evidence.addViolation('duplicate', read, () => 'returned an element twice');
    }
    for (const each of elements) lastSeen.set(each, Math.max(lastSeen.get(each) ?? 0, read.return));
  }

  const finalReads = selectConclusiveFinalReads(operations, evidence);
  const survivors = new Set(finalReads.flatMap((read) => [...elementsOf(read)]));
  // The elements that no later read returns. The search for further violations ignores them.
  const gone = new Set<string>();
  const [finalRead] = finalReads;
  for (const [element, add] of adds) {
    if (finalRead === undefined || survivors.has(element)) continue;
    gone.add(element);
    const predicate = (): string => `is a final read and misses ${evidence.describeOperation(add)}`;
    if (add.outcome === 'ok') evidence.addViolation('lost-write', finalRead, predicate);
    else if (lastSeen.has(element)) {
      evidence.addViolation(
        'dirty-read',
        finalRead,
        () => `${predicate()}, which an earlier read returned`,
      );
    }
  }

  const acknowledged = [...adds].filter(
    ([element, add]) => add.outcome === 'ok' && !gone.has(element),
  );
  for (const read of reads) {
    const elements = elementsOf(read);
    const missed = acknowledged.filter(([e, add]) => add.return < read.invoke && !elements.has(e));
    const unseen = missed.filter(([element]) => (lastSeen.get(element) ?? 0) < read.return);
    const add = (unseen[0] ?? missed[0])?.[1];
    if (add === undefined) continue;
    const kind = unseen.length > 0 ? 'stale-or-lost' : 'stale-read';
    evidence.addViolation(kind, read, () => `missed ${evidence.describeOperation(add)}`);
    for (const [element] of unseen) gone.add(element);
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
