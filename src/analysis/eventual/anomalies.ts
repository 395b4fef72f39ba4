import type { Json, Operation } from '../../../checker/index.ts';
import type { DiagnosedOperation } from '../../results/diagnosis.ts';
import type { EventualAnomaly } from '../../results/eventual.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';

/** The anomalies of the eventual models, most serious first. */
export const EVENTUAL_CATALOG = {
  'unsent-value': {
    kind: 'value-never-written',
    title: 'Value that no client sent',
    typicalCause:
      'the node mixes its own data into the result, changes the type of a value, or confuses keys',
  },
  'excess-sum': {
    kind: 'value-never-written',
    title: 'Counter above the sum of its updates',
    typicalCause: 'a retry or a repeated message applies an update twice',
  },
  'lost-element': {
    kind: 'lost-write',
    title: 'Element lost on all nodes',
    typicalCause:
      'the node acknowledges before it stores the element, or a merge overwrites the set',
  },
  'missing-element': {
    kind: 'lost-write',
    title: 'Element that some nodes never received',
    typicalCause:
      'a node does not resend a message that a fault has dropped, or the topology omits a node',
  },
  'missing-sum': {
    kind: 'lost-write',
    title: 'Counter below the sum of its updates',
    typicalCause:
      'concurrent updates overwrite each other, a dropped message is not resent, or a read is stale',
  },
  'lost-message': {
    kind: 'lost-write',
    title: 'Lost message',
    typicalCause:
      'the node acknowledges an offset before it stores the message, or a later write replaces the log',
  },
  'unseen-message': {
    kind: 'lost-write',
    title: 'Message that no poll returns',
    typicalCause: 'the node omits the end of a log, or serves a copy that never catches up',
  },
  'failed-update': {
    kind: 'failed-write-visible',
    title: 'Failed update took effect',
    typicalCause:
      'the node returns a definite error for an update whose outcome is unknown; code 13 is indefinite',
  },
  'repeated-element': {
    kind: 'duplicate',
    title: 'Element returned twice',
    typicalCause: 'the node appends every message that it receives to a list',
  },
  'duplicate-message': {
    kind: 'duplicate',
    title: 'One message at two offsets',
    typicalCause: 'a retry appends the message again, or each node numbers its own copy of the log',
  },
  'offset-conflict': {
    kind: 'lost-update',
    title: 'Two messages at one offset',
    typicalCause:
      'concurrent sends allocate offsets without a compare-and-set or a single owner of the key',
  },
  'uncommitted-read': {
    kind: 'dirty-read',
    title: 'Poll of an uncommitted message',
    typicalCause:
      'the consumer does not use read_committed, or the broker shows a transaction before its commit',
  },
  'wrong-sum': {
    kind: 'other',
    title: 'Counter differs from the sum of its updates',
    typicalCause:
      'an update is lost or applied twice; a merge by maximum, for example, drops decrements',
  },
  'poll-skip': {
    kind: 'other',
    title: 'Poll that skips a message',
    typicalCause:
      'a higher offset becomes visible before a lower one, or the poll starts after the requested offset',
  },
  'nonmonotonic-poll': {
    kind: 'other',
    title: 'Poll whose offsets do not ascend',
    typicalCause:
      'the node returns messages in the order of a hash table, or ignores the requested offset',
  },
  'nonmonotonic-send': {
    kind: 'other',
    title: 'Sends whose offsets do not ascend',
    typicalCause:
      'the node takes offsets from a stale counter, or from a block that it reserved earlier',
  },
} as const;

export type EventualAnomalyName = keyof typeof EVENTUAL_CATALOG;
export const EVENTUAL_ANOMALY_NAMES = Object.keys(
  EVENTUAL_CATALOG,
) as readonly EventualAnomalyName[];

const VALUE_LENGTH_MAX = 50;

export function formatValue(value: Json): string {
  const text = JSON.stringify(value);
  return text.length > VALUE_LENGTH_MAX
    ? `${text.slice(0, VALUE_LENGTH_MAX)}…`.toWellFormed()
    : text;
}

/** One occurrence of an anomaly. */
export interface Evidence {
  readonly key?: string | undefined;
  readonly sentence: string;
  /** The last one shows the anomaly. */
  readonly operations: readonly (Operation | undefined)[];
}

type Catalog<Name extends string> = Readonly<
  Record<Name, Pick<EventualAnomaly, 'kind' | 'title' | 'typicalCause'>>
>;

/** Counts the anomalies of a history, and keeps the first example of each on each key. */
export class AnomalyCollector<Name extends string = EventualAnomalyName> {
  readonly #catalog: Catalog<Name>;
  readonly #found = new Map<
    Name,
    Map<Evidence['key'], { count: number; readonly first: Evidence }>
  >();
  readonly #lastBeforeLosses = new Map<Name, Operation>();

  /** @param catalog - its order is that of the results */
  constructor(catalog: Catalog<Name>) {
    this.#catalog = catalog;
  }

  /** @param lost - the missing update, or a read that precedes the loss */
  add(name: Name, describe: () => Evidence, lost?: Operation, key?: Evidence['key']): void {
    if (lost && lost.id > (this.#lastBeforeLosses.get(name)?.id ?? -1))
      this.#lastBeforeLosses.set(name, lost);
    const byKey = getOrCreate(this.#found, name, () => new Map());
    getOrCreate(byKey, key, () => ({ count: 0, first: describe() })).count++;
  }

  list(toReported: (operation: Operation) => DiagnosedOperation): readonly EventualAnomaly[] {
    return (Object.keys(this.#catalog) as Name[]).flatMap((name) => {
      const [first, ...others] = Array.from(this.#found.get(name)?.values() ?? [], (found) => {
        const { key = null, sentence } = found.first;
        const listed = found.first.operations.filter((one) => one !== undefined).map(toReported);
        const operations = [...new Map(listed.map((one) => [one.line, one])).values()].toSorted(
          (a, b) => a.line - b.line,
        );
        return { count: found.count, key, sentence, operations, line: listed.at(-1)?.line ?? null };
      });
      if (first === undefined) return [];
      const lastBeforeLoss = this.#lastBeforeLosses.get(name);
      return {
        name,
        ...this.#catalog[name],
        ...first,
        count: others.reduce((sum, { count }) => sum + count, first.count),
        ...(others.length > 0 && { others }),
        ...(lastBeforeLoss && { lastBeforeLoss: toReported(lastBeforeLoss) }),
      };
    });
  }
}

export function toReportedOperation(
  one: Operation,
  line: number,
  isFailed: boolean,
): DiagnosedOperation {
  const { f, input, output, process, invokeTime, returnTime } = one;
  const outcome = isFailed ? 'fail' : one.outcome;
  const argument = input === null ? '' : ` ${formatValue(input)}`;
  const hasResult = outcome === 'ok' && !['add', 'broadcast', 'upload'].includes(f);
  const shown =
    Array.isArray(output) && output.length > 8 ? `${output.length} elements` : formatValue(output);
  return {
    line,
    process,
    description: `${f}${argument}${hasResult ? ` → ${shown}` : ''}`,
    node: one.node ?? null,
    outcome,
    invokeTime,
    returnTime: outcome === 'ok' ? returnTime : null,
  };
}
