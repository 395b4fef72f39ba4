import type { Json, Operation } from '../../history/history.ts';
import { canonicalJson, isArray, sameJson } from '../../history/json.ts';
import { Tally } from '../../models/elements.ts';
import { leaseLock } from '../../models/lease-lock.ts';
import { multiRegister } from '../../models/multi-register.ts';
import { show } from '../../models/register.ts';
import { txnKv } from '../../models/txn-kv.ts';
import { balanceSentence } from './balance.ts';
import { countSentence } from './count.ts';
import { heldSentence, mutexSentence } from './lock.ts';
import { COLLECTIONS, CONTAINERS } from '../matters.ts';
import { ofTheKey, type Phrases } from '../phrases.ts';
import { besideRefused, onlyRefused, thatFailed, who } from '../refused.ts';
import type { Scene } from '../sentence.ts';
import { tokenSentence } from './token.ts';
import { totalSentence } from './total.ts';
import { txnSentence } from './txn.ts';

/**
 * Explains what is wrong with a container, a collection, a lock or another object with a known
 * structure. For example, elements appear from nowhere, twice, too late, in a wrong order or not at
 * all; or two processes hold a lock.
 *
 * @returns undefined when the object has no such structure, or the counterexample shows something
 *   else
 */
export function structureSentence(scene: Scene): string | undefined {
  const structure = scene.model.structure ?? '';
  if (scene.model.name === leaseLock.name) return tokenSentence(scene);
  if (scene.model.name === txnKv.name) return totalSentence(scene) ?? txnSentence(scene);
  if (scene.model.name === multiRegister.name) return txnSentence(scene);
  const isLock = structure.endsWith('mutex') || structure === 'fenced-lock';
  if (scene.before !== undefined) return isLock ? heldSentence(scene, scene.before) : undefined;
  const container = CONTAINERS[structure];
  if (container !== undefined) return containerSentence(scene, container);
  const collection = COLLECTIONS[structure];
  if (collection !== undefined) return collectionSentence(scene, collection);
  if (structure === 'counter' || structure === 'grow-counter') return countSentence(scene);
  if (structure === 'bank') return balanceSentence(scene);
  if (structure === 'ids') return twiceSentence(scene);
  return structure === 'mutex' ? mutexSentence(scene) : undefined;
}

function containerSentence(
  scene: Scene,
  { put, take }: { readonly put: string; readonly take: string },
): string | undefined {
  const { strong, all, model, say } = scene;
  const byValue = Map.groupBy(
    all.filter(({ f }) => f === put),
    ({ input }) => canonicalJson(input),
  );
  const putsOf = (value: Json): readonly Operation[] => byValue.get(canonicalJson(value)) ?? [];
  const takes = strong.filter(({ f }) => f === take);
  for (const one of takes) {
    const value = one.output;
    if (value === null) continue;
    const puts = putsOf(value);
    if (puts.length === 0) {
      const refused = refusedPuts(scene, put, value, one.return);
      return refused.length > 0
        ? `${say.named(one)} returned ${show(value)}, which ${onlyRefused(refused, say)}`
        : `${say.named(one)} returned ${show(value)}, but nobody had begun to ${put} it by then`;
    }
    const same = takes.filter(({ output }) => sameJson(output, value));
    if (same.length > puts.length) {
      const takers = same.map((each) => say.completedBy(each)).join(' and ');
      const times = puts.length === 1 ? 'once' : `${puts.length} times`;
      const until = Math.max(...same.map((each) => each.return));
      return (
        `${take}${ofTheKey(one)} returned ${show(value)} ${takers}, but ${put} of it had been asked for ` +
        `${times} only${besideRefused(refusedPuts(scene, put, value, until), say)}`
      );
    }
  }
  const empty = takes.find(({ output }) => output === null);
  if (empty !== undefined) return notEmpty(scene, empty, put, take);
  if (model.structure !== 'queue') return undefined;
  return outOfOrder(takes, putsOf, { put, take, say }) ?? leftBehind(scene, takes, putsOf, put);
}

function countElements(elements: readonly Json[]): Tally {
  const counts = new Tally();
  for (const element of elements) counts.set(element, counts.get(element) + 1);
  return counts;
}

function refusedPuts(
  { whole }: Scene,
  put: string,
  value: Json,
  until: number,
): readonly Operation[] {
  return whole.refused(({ f, input }) => f === put && sameJson(input, value), { until });
}

/** Explains a take that found nothing, though a value was inside that no other take returned. */
function notEmpty(
  { strong, whole, say }: Scene,
  empty: Operation,
  put: string,
  take: string,
): string | undefined {
  const taken: Json[] = [];
  for (const { f, id, outcome, output } of whole.begun(empty.return)) {
    if (f !== take || id === empty.id) continue;
    if (outcome === 'info') return undefined;
    taken.push(output);
  }
  const timesTaken = countElements(taken);
  const inside = strong.find(
    ({ f, input, return: end }) => f === put && end < empty.invoke && timesTaken.get(input) === 0,
  );
  if (inside === undefined) return undefined;
  const refused = whole.refused(({ f }) => f === take, {
    from: inside.invoke,
    until: empty.return,
  });
  const others =
    taken.length === 0
      ? 'nobody had begun to take it out by then'
      : taken.length === 1
        ? 'the only other that had begun by then did not get it'
        : `none of the ${taken.length} others that had begun by then got it`;
  const nobody =
    refused.length === 0
      ? others
      : `only ${thatFailed(refused)} can have taken it out by then${who(refused, say)}`;
  return (
    `${say.named(empty)} found nothing, but ${put} of ${show(inside.input)} had been acknowledged ` +
    `${say.completedBy(inside)}${say.earlier(inside, empty)}, and ${nobody}`
  );
}

/** Explains two values that left a queue in the wrong order. */
function outOfOrder(
  takes: readonly Operation[],
  putsOf: (value: Json) => readonly Operation[],
  { put, take, say }: { readonly put: string; readonly take: string; readonly say: Phrases },
): string | undefined {
  const pairs = takes.flatMap((one) => {
    const puts = putsOf(one.output);
    return puts.length === 1 ? puts.map((only) => [one, only] as const) : [];
  });
  for (const [late, older] of pairs) {
    for (const [soon, newer] of pairs) {
      if (soon.return >= late.invoke || older.return >= newer.invoke) continue;
      return (
        `${say.named(soon)} returned ${show(soon.output)}, but ${put} of ${show(late.output)} had been ` +
        `acknowledged ${say.completedBy(older)}, before ${put} of ${show(soon.output)} began, and ${take} returned it only ` +
        say.completedBy(late)
      );
    }
  }
  return undefined;
}

/** Explains a value that never left a queue, though a later one did and nobody else got it. */
function leftBehind(
  { strong, whole, say }: Scene,
  takes: readonly Operation[],
  putsOf: (value: Json) => readonly Operation[],
  put: string,
): string | undefined {
  const late = takes.toSorted((a, b) => b.return - a.return)[0];
  if (late === undefined) return undefined;
  const newer = putsOf(late.output);
  const older = strong.find(
    (each) =>
      each.f === put &&
      newer.every(({ invoke }) => each.return < invoke) &&
      takes.every(({ output }) => !sameJson(output, each.input)),
  );
  if (older === undefined || newer.length === 0) return undefined;
  let others = 0;
  for (const { f, id, outcome, output } of whole.begun(late.return)) {
    if (f === put || id === late.id) continue;
    if (outcome === 'info' || output === null || sameJson(output, older.input)) return undefined;
    others++;
  }
  return (
    `${say.named(late)} returned ${show(late.output)}, but ${put} of ${show(older.input)} had been acknowledged ` +
    `${say.completedBy(older)}, before ${put} of ${show(late.output)} began, and nobody had got it` +
    (others === 0 ? '' : `: all ${others} others that had begun by then returned something else`)
  );
}

function collectionSentence(
  scene: Scene,
  { put, read }: { readonly put: string; readonly read: string },
): string | undefined {
  const { strong, all, say } = scene;
  const reads = strong.filter(({ f }) => f === read);
  const timesPut = countElements(all.filter(({ f }) => f === put).map(({ input }) => input));
  for (const one of reads) {
    const elements = isArray(one.output) ? one.output : [];
    const seen = new Tally();
    for (const element of elements) {
      const puts = timesPut.get(element);
      const isAgain = seen.get(element) > 0;
      seen.set(element, 1);
      if (puts > (isAgain ? 1 : 0)) continue;
      const holds = `${say.named(one)} holds ${show(element)}`;
      const refused = refusedPuts(scene, put, element, one.return);
      if (puts === 0) {
        return refused.length > 0
          ? `${holds}, which ${onlyRefused(refused, say)}`
          : `${holds}, but nobody had begun to ${put} it by then`;
      }
      const beside = besideRefused(refused, say);
      return `${holds} twice, but ${put} of it had been asked for once only${beside}`;
    }
    const lost = lostBefore(one, { strong, put, reads: read, seen, say });
    if (lost !== undefined) return lost;
  }
  return undefined;
}

/** Explains a read without an element that had certainly been added. */
function lostBefore(
  read: Operation,
  parts: {
    readonly strong: readonly Operation[];
    readonly put: string;
    readonly reads: string;
    /** The elements that the read returned. */
    readonly seen: Tally;
    readonly say: Phrases;
  },
): string | undefined {
  const { strong, put, reads, seen, say } = parts;
  for (const before of strong) {
    if (before.return >= read.invoke) continue;
    const gap = say.earlier(before, read);
    if (before.f === put && seen.get(before.input) === 0) {
      return (
        `${say.named(read)} does not hold ${show(before.input)}, but ${put} of it had been acknowledged ` +
        `${say.completedBy(before)}${gap}`
      );
    }
    if (before.f !== reads || !isArray(before.output)) continue;
    const missing = before.output.find((element) => seen.get(element) === 0);
    if (missing !== undefined) {
      return (
        `${say.named(read)} does not hold ${show(missing)}, but it had been read ` +
        `${say.completedBy(before)}${gap}`
      );
    }
  }
  return undefined;
}

/** Explains an id that two operations got. */
function twiceSentence({ strong, say }: Scene): string | undefined {
  const [first, second, ...others] = strong;
  if (first === undefined || second === undefined || others.length > 0) return undefined;
  return `${say.named(first)} returned ${show(first.output)}, and so did ${say.named(second)}`;
}
