import type { Json, Operation } from '../../../checker/index.ts';
import { canonicalJson, asArrayOrEmpty } from '../../../checker/internal.ts';
import { toUnconditionalWrites } from './registers.ts';
import { isRead, makeIndeterminate } from './relaxation.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';
import type { KeyViolationCollector, ClassificationRule, ViolationDetails } from './violation.ts';

/** Extracts the values that a model's operations write and observe, in a comparable form. */
export interface ReadWriteValueExtractor {
  /** Returns the values that the operation writes if it takes effect. */
  readonly writes: (operation: Operation) => readonly Json[];
  /** Returns the values that a completed operation observed; none for an absent key. */
  readonly observes: (operation: Operation, writers: FirstWriteByValue) => readonly Json[];
}

/** Maps each value, as canonical JSON, to the position of the first invocation that writes it. */
export type FirstWriteByValue = ReadonlyMap<string, number>;

/** The elements of sets, lists and queues. */
export const COLLECTION_EXTRACTOR: ReadWriteValueExtractor = {
  writes: ({ f, input }) => (f === 'add' || f === 'append' || f === 'enqueue' ? [input] : []),
  observes(operation) {
    if (isRead(operation)) return asArrayOrEmpty(operation.output);
    return operation.f === 'dequeue' && operation.output !== null ? [operation.output] : [];
  },
};

/** The values of registers and of the model `kv`, where a string may consist of appended chunks. */
export const REGISTER_EXTRACTOR: ReadWriteValueExtractor = {
  writes({ f, input }) {
    if (f === 'cas') return asArrayOrEmpty(input).slice(1);
    return f === 'write' || f === 'put' || f === 'append' ? [input] : [];
  },
  observes({ f, input, output, applied }, writers) {
    const found =
      f === 'cas' && applied ? asArrayOrEmpty(input)[0] : isRead({ f, input }) ? output : null;
    if (found === undefined || found === null || (f === 'get' && found === '')) return [];
    return typeof found === 'string' && f !== 'read'
      ? splitIntoWrittenChunks(found, writers)
      : [found];
  },
};

/** The pairs of key and value in the transactions of the model `txn-kv`. */
export const TRANSACTION_EXTRACTOR: ReadWriteValueExtractor = {
  writes: ({ input }) => extractKeyValuePairs(input, ['write']),
  observes: ({ output, applied }) => (applied ? extractKeyValuePairs(output, ['if', 'read']) : []),
};

function extractKeyValuePairs(steps: Json, stepTypes: readonly Json[]): readonly Json[] {
  return asArrayOrEmpty(steps)
    .map((step) => asArrayOrEmpty(step))
    .filter(([stepType = null, , value]) => stepTypes.includes(stepType) && value !== null)
    .map((step) => step.slice(1));
}

/** The maximum length of an appended chunk. The workloads write far shorter chunks. */
const APPEND_CHUNK_LENGTH_MAX = 64;

/** Splits a string into written chunks; returns it unsplit if there is no such split. */
function splitIntoWrittenChunks(text: string, writers: FirstWriteByValue): readonly string[] {
  if (writers.has(canonicalJson(text))) return [text];
  const splits = new Map<number, readonly string[]>([[0, []]]);
  for (const [start, chunks] of splits) {
    const endMax = Math.min(text.length, start + APPEND_CHUNK_LENGTH_MAX);
    for (let end = start + 1; end <= endMax; end++) {
      const chunk = text.slice(start, end);
      if (!splits.has(end) && writers.has(canonicalJson(chunk)))
        splits.set(end, [...chunks, chunk]);
    }
  }
  return splits.get(text.length) ?? [text];
}

/** Finds observed values that were never written, or written only by a failed operation. */
export function makeUnwrittenValueRule(flow: ReadWriteValueExtractor): ClassificationRule {
  return (operations, evidence) => {
    const applied = operations.filter((each) => each.applied);
    const written = indexFirstWrites(applied, flow);
    const attempts = [...operations, ...evidence.failed];
    const attempted = indexFirstWrites(attempts, flow);
    const byInvocation = new Map(attempts.map((each) => [each.invoke, each]));
    const isRepeated = makeRepetitionTest(attempts, flow);
    const isFirstWrite = (write: Operation): boolean =>
      written.values().every((invoke) => invoke === write.invoke || invoke > write.return);
    return operations.flatMap((operation) => {
      if (operation.outcome !== 'ok') return [operation];
      const isMissing = (value: Json, writers: FirstWriteByValue): boolean =>
        (writers.get(canonicalJson(value)) ?? Infinity) > operation.return;
      const foreign = flow.observes(operation, attempted).filter((v) => isMissing(v, written));
      if (foreign.length === 0) return [operation];
      const invented = foreign.filter((value) => isMissing(value, attempted));
      // No write can have taken effect, so the key was absent. Its new value explains later operations.
      if (invented.length > 0 && operation.f === 'cas' && isFirstWrite(operation)) {
        const predicate = (): string => 'was applied, although no client had written the key';
        evidence.addViolation('value-never-written', operation, predicate, {
          name: 'condition-ignored',
        });
        return toUnconditionalWrites([operation], evidence.model);
      }
      const findLastWrites =
        operation.f === 'cas' ? () => listLastWrites(applied, operation) : undefined;
      if (invented.length < foreign.length) {
        const value = canonicalJson(foreign.find((each) => !invented.includes(each)) ?? null);
        const write = byInvocation.get(attempted.get(value) ?? -1);
        // The other possibility is a compare-and-set that completed without being applied.
        const failedWrite = write?.outcome === 'ok' ? undefined : write;
        reportFailedWriteSeen(operation, evidence, {
          name: 'failed-write-applied',
          others: [write],
          failedWrite,
          findLastWrites,
        });
        if (isRepeated(operation, foreign)) {
          const predicate = (): string => 'observed a failed write that was applied twice';
          evidence.addViolation('duplicate', operation, predicate, { name: 'applied-twice' });
        }
      }
      if (invented.length > 0)
        reportUnwrittenValue(operation, evidence, { name: 'value-never-written', findLastWrites });
      // The other elements of a collection may show further violations.
      if (flow === COLLECTION_EXTRACTOR && isRead(operation)) {
        const output = asArrayOrEmpty(operation.output).filter((one) => !foreign.includes(one));
        if (invented.length === 0) return [{ ...operation, output }];
      }
      return isRead(operation) ? [] : [makeIndeterminate(operation)];
    });
  };
}

/** Returns the last write or delete that preceded an operation, and a delete that may have followed it. */
function listLastWrites(applied: readonly Operation[], observer: Operation): readonly Operation[] {
  const writes = applied.filter((one) => !isRead(one) && one.invoke < observer.return);
  const last = writes.findLast((one) => one.return < observer.invoke);
  const deletion = writes.findLast(
    (one) => one.f === 'delete' && one.return > (last?.invoke ?? -1),
  );
  return [last, deletion].filter((one) => one !== undefined);
}

/** Returns a test of whether a read, or all dequeues so far, returned a value more often than it was sent. */
function makeRepetitionTest(
  attempts: readonly Operation[],
  flow: ReadWriteValueExtractor,
): (observer: Operation, values: readonly Json[]) => boolean {
  const sent = Map.groupBy(attempts.flatMap(flow.writes), canonicalJson);
  const dequeued = new Map<string, number>();
  return ({ f }, values) => {
    // A transaction may compare and read the same key.
    if (f === 'txn') return false;
    const counts = f === 'dequeue' ? dequeued : new Map<string, number>();
    return values.map(canonicalJson).some((value) => {
      counts.set(value, (counts.get(value) ?? 0) + 1);
      return (counts.get(value) ?? 0) > (sent.get(value)?.length ?? Infinity);
    });
  };
}

/**
 * The model `kv` accepts an empty string for an absent key, so such a read looks merely stale. But if
 * the store returns null for this key while it is absent, the string is a value that nobody wrote.
 */
export const findUnwrittenEmptyStrings: ClassificationRule = (operations, evidence) => {
  const gets = operations.filter(({ f, outcome }) => f === 'get' && outcome === 'ok');
  const isWritten = [...operations, ...evidence.failed].some((one) =>
    REGISTER_EXTRACTOR.writes(one).includes(''),
  );
  if (isWritten || gets.every(({ output }) => output !== null)) return operations;
  const applied = operations.filter((one) => one.applied);
  const writes = applied.filter((one) => REGISTER_EXTRACTOR.writes(one).length > 0);
  const deletes = applied.filter(({ f }) => f === 'delete');
  const newestWrite = new PrefixMaximumIndex(
    writes,
    (one) => one.return,
    (one) => one.invoke,
  );
  const lastDelete = new PrefixMaximumIndex(
    deletes,
    (one) => one.invoke,
    (one) => one.return,
  );
  const invented = new Set(
    gets.filter((get) => {
      const write = get.output === '' ? newestWrite.highestBefore(get.invoke) : undefined;
      return write && (lastDelete.highestBefore(get.return)?.return ?? -1) < write.invoke;
    }),
  );
  for (const get of invented) reportUnwrittenValue(get, evidence, { name: 'value-never-written' });
  return operations.filter((one) => !invented.has(one));
};

/** Finds the strings of the model `kv` that contain the chunk of one append twice. */
export const findDuplicateAppends: ClassificationRule = (operations, evidence) => {
  const appends = operations.filter(({ f }) => f === 'append').map(({ input }) => input);
  if (appends.length === 0 || new Set(appends).size < appends.length) return operations;
  const writers = indexFirstWrites(operations, REGISTER_EXTRACTOR);
  return operations.flatMap((operation) => {
    const chunks =
      operation.outcome === 'ok' ? REGISTER_EXTRACTOR.observes(operation, writers) : [];
    if (new Set(chunks).size === chunks.length) return [operation];
    evidence.addViolation('duplicate', operation, () => 'observed a write that was applied twice', {
      name: 'applied-twice',
    });
    return isRead(operation) ? [] : [makeIndeterminate(operation)];
  });
};

export function reportUnwrittenValue(
  observer: Operation,
  evidence: KeyViolationCollector,
  details: ViolationDetails,
): void {
  evidence.addViolation(
    'value-never-written',
    observer,
    () => 'observed a value that was never written',
    details,
  );
}

export function reportFailedWriteSeen(
  observer: Operation,
  evidence: KeyViolationCollector,
  details: ViolationDetails,
): void {
  evidence.addViolation(
    'failed-write-visible',
    observer,
    () => 'observed the effect of a failed write',
    details,
  );
}

function indexFirstWrites(
  operations: readonly Operation[],
  flow: ReadWriteValueExtractor,
): FirstWriteByValue {
  const writers = new Map<string, number>();
  for (const operation of operations) {
    for (const value of flow.writes(operation).map(canonicalJson)) {
      writers.set(value, Math.min(writers.get(value) ?? Infinity, operation.invoke));
    }
  }
  return writers;
}
