import { sameJson } from '../../history/json.ts';
import type { OperationObservations, UnchangedRevisionRange } from './facts.ts';

/**
 * The operations that may have changed objects. An indeterminate operation can explain a change at
 * any revision, so a lost response never causes a violation.
 */
export class ChangeCauseIndex {
  /** The operations that have explained a change. */
  readonly used: Set<OperationObservations> = new Set();
  readonly #writes = new Map<string, OperationObservations[]>();
  readonly #revokes: OperationObservations[] = [];
  /** The earliest revision by which the removal of a version is known to be explained. */
  readonly #removedBy = new Map<UnchangedRevisionRange, number>();

  add(facts: OperationObservations): void {
    if (facts.call.f === 'revoke') this.#revokes.push(facts);
    if (facts.write === undefined) return;
    const writes = this.#writes.get(facts.write.name) ?? [];
    writes.push(facts);
    this.#writes.set(facts.write.name, writes);
  }

  /** Whether some write may have created this version. */
  hasCauseForVersion(span: UnchangedRevisionRange): boolean {
    return this.#markCauseUsed(
      this.#writes.get(span.name)?.find((one) => mayHaveWrittenVersion(one, span)),
    );
  }

  /** Returns the precondition of the write behind an event, if it is newer than the event's predecessor. */
  findSkippedVersion(span: UnchangedRevisionRange): number | undefined {
    const { previous = Infinity } = span;
    const isBehindEvent = (one: OperationObservations): boolean =>
      span.mod === 0
        ? one.call.f === 'delete'
        : mayHaveWrittenVersion(one, { ...span, previous: undefined });
    return this.#writes
      .get(span.name)
      ?.filter(isBehindEvent)
      .map(({ write }) => write?.mod ?? 0)
      .find((mod) => mod > previous && mod < span.from);
  }

  /** Whether a delete or a lease expiry may have removed an object by revision `goneAt`. */
  hasCauseForRemoval(present: UnchangedRevisionRange, goneAt: number): boolean {
    if ((this.#removedBy.get(present) ?? Infinity) <= goneAt) return true;
    const isExplained = this.#markCauseUsed(this.#findRemovingOperation(present, goneAt));
    if (isExplained) this.#removedBy.set(present, goneAt);
    return isExplained;
  }

  #findRemovingOperation(
    present: UnchangedRevisionRange,
    goneAt: number,
  ): OperationObservations | undefined {
    const isBetween = ({ revision }: OperationObservations): boolean =>
      revision === undefined || (revision > present.to && revision <= goneAt);
    // The removed version is this one or a later one.
    const isLater = (mod: number): boolean => mod > present.to && mod < goneAt;
    const removes = (one: OperationObservations): boolean => {
      const { mod = 0, lease, expires } = one.write ?? {};
      if (one.call.f === 'delete') return (mod === present.mod || isLater(mod)) && isBetween(one);
      if (lease === undefined) return false;
      if (!isLater(one.revision ?? goneAt - 1) && !mayHaveWrittenVersion(one, present))
        return false;
      // A lease may expire at any time, since only the store's clock decides that.
      if (expires === true) return true;
      return this.#markCauseUsed(
        this.#revokes.find((end) => end.call.input === lease && isBetween(end)),
      );
    };
    return this.#writes.get(present.name)?.find(removes);
  }

  #markCauseUsed(cause: OperationObservations | undefined): boolean {
    if (cause !== undefined) this.used.add(cause);
    return cause !== undefined;
  }
}

function mayHaveWrittenVersion(
  { call, write, revision }: OperationObservations,
  span: UnchangedRevisionRange,
): boolean {
  if (write === undefined || call.f === 'delete') return false;
  const { mod: guard = 0, value = null, lease } = write;
  if ((revision ?? span.mod) !== span.mod || guard >= span.mod) return false;
  if ((span.previous ?? guard) !== guard) return false;
  return span.value === undefined || (sameJson(span.value, value) && span.lease === lease);
}
