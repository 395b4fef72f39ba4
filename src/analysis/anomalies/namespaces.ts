import type { Json, Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty, asObjectOrEmpty, canonicalJson } from '../../../checker/internal.ts';
import { findWritesMissedByAll } from './missed-writes.ts';
import {
  backdateReadInvocations,
  isLinearizable,
  postponeReadCompletions,
  type SearchLimits,
} from './relaxation.ts';
import type { KeyViolationCollector } from './violation.ts';

/**
 * Classifies a key of the model `kubernetes`. Apart from unwritten values, its violations have the kind
 * `other`. An excuse for stale reads covers them if lagging lists explain them, and a final list has caught up.
 */
export async function classifyNamespace(
  all: readonly Operation[],
  evidence: KeyViolationCollector,
  limits: SearchLimits,
): Promise<void> {
  const { model } = evidence;
  const operations = findUnwrittenVersions(all, evidence);
  if (operations.length < all.length && (await isLinearizable(operations, model, limits))) return;
  const finalLists = operations.filter((one) => one.f === 'list' && evidence.isInFinalReads(one));
  const lagging = backdateReadInvocations(postponeReadCompletions(operations));
  const isOnlyStale =
    findWritesMissedByAll(finalLists, operations, model).length === 0 &&
    (await isLinearizable(lagging, model, limits)) === true;
  if (!isOnlyStale) return evidence.addUnattributedViolation('other', null, 'is not linearizable');
  const predicate = 'is linearizable only if some lists are stale';
  evidence.addUnattributedViolation('other', 'list', predicate, 'stale-read');
}

/** Records the responses with a value that no client has sent, and returns the history without them. */
function findUnwrittenVersions(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const sent = new Set(
    [...operations, ...evidence.failed].map(({ input }) => identifyVersion(input)),
  );
  return operations.filter((one) => {
    const unwritten = listVersions(one.output).find(
      (version) =>
        (asObjectOrEmpty(version)['value'] ?? null) !== null && !sent.has(identifyVersion(version)),
    );
    if (unwritten === undefined) return true;
    const predicate = (): string => `returns ${canonicalJson(unwritten)}, which no operation wrote`;
    evidence.addViolation('value-never-written', one, predicate);
    return false;
  });
}

/** Returns the objects of a list or a conflict, or the messages of a watch. */
export function listVersions(response: Json): readonly Json[] {
  const { objects, events } = asObjectOrEmpty(response);
  return asArrayOrEmpty(objects ?? events ?? response);
}

/** A version and the request that wrote it have the same name and value. */
export function identifyVersion(versionOrRequest: Json): string {
  const { name = null, value = null } = asObjectOrEmpty(versionOrRequest);
  return canonicalJson([name, value]);
}
