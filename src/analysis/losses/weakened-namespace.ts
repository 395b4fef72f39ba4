// The general search is too slow for the model `kubernetes`, whose state is a list of all calls. So a
// namespace is weakened only by unknown outcomes without deadlines, which its own engine decides.
import { type Model, MODELS, type Operation } from '../../../checker/index.ts';
import { asObjectOrEmpty, canonicalJson } from '../../../checker/internal.ts';
import { identifyVersion, listVersions } from '../anomalies/namespaces.ts';
import { isRead, makeIndeterminate } from '../anomalies/relaxation.ts';
import type { WeakenedKey } from './weakened-key.ts';
import { type AllowedFlaws, isWithin } from './weakening.ts';

export function isNamespaceModel(model: Model): boolean {
  return model === MODELS.get('kubernetes');
}

/** @param key - a namespace whose operations in the loss windows are already weakened */
export function weakenNamespace(key: WeakenedKey, allowed: AllowedFlaws): WeakenedKey {
  const { recorded, failed, deadlinesNs } = key;
  const [finalReadsNs = Infinity] = allowed.finalRoundsNs;
  const firstLossNs = recorded.find(({ id }) => deadlinesNs.has(id))?.invokeTime ?? Infinity;
  // A watch or a cache continues from what it has seen before, which may have been lost.
  const ofLoad = key.operations.filter(({ f, output, invokeTime }) => {
    const remembers = f === 'watch' || asObjectOrEmpty(output)['cached'] === true;
    return invokeTime < finalReadsNs && !(remembers && invokeTime >= firstLossNs);
  });
  // The engine takes quadratic time, and a run repeats a list that misses a write hundreds of times.
  const final = key.operations.filter(({ invokeTime }) => invokeTime >= finalReadsNs);
  const distinct = new Map(final.map((one) => [canonicalJson([one.input, one.output]), one]));
  const kept = [...ofLoad, ...distinct.values()];
  const observed = new Set(kept.flatMap(({ output }) => listVersions(output)).map(identifyVersion));
  const isUnknown = (one: Operation): boolean => {
    if (isRead(one)) return false;
    const isRepeated = isWithin(allowed.repeated, one);
    if (!one.applied) return isRepeated || isWithin(allowed.appliedDespiteFailure, one);
    // The precondition of an update or a delete holds only once.
    if (isRepeated && one.f !== 'update' && one.f !== 'delete') return true;
    const isObserved =
      (one.f === 'create' || one.f === 'update') && observed.has(identifyVersion(one.input));
    return !isObserved && isWithin(allowed.lost, one);
  };
  const operations = [
    ...kept.map((one) => (isUnknown(one) ? makeIndeterminate(one) : one)),
    ...failed.filter((one) => !isRead(one)).map(makeIndeterminate),
  ].toSorted((a, b) => a.invoke - b.invoke);
  return { recorded, operations, failed: [], deadlinesNs: new Map() };
}
