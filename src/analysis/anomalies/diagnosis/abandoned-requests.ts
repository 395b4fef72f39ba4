/** Names the requests that clients abandoned before a violation. The checker sees only their unknown outcomes. */
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Json } from '../../../../checker/index.ts';
import { isReadStep, isTxnStepList } from '../../../../checker/internal.ts';
import { formatDuration } from '../../../lib/duration.ts';
import type { ClusterEvent } from '../../../results/cluster-log.ts';
import type { Diagnosis } from '../../../results/diagnosis.ts';

const READ_FUNCTIONS: ReadonlySet<string> = new Set(['read', 'get', 'list', 'poll', 'watch']);
const VALUE_LENGTH_MAX = 80;
const NAMED_REQUESTS_MAX = 2;
const TYPICAL_CAUSE =
  'the store performs a request of which it has received only a part, or undoes a cancelled one wrongly';

interface RecordedEvent {
  readonly type: string;
  readonly process: number | string;
  readonly time: number;
  readonly f: string;
  readonly key?: string;
  readonly node?: string;
  readonly value: Json;
}

interface Request extends RecordedEvent {
  /** The line of the invocation, from 1. */
  readonly line: number;
}

interface ScannedHistory {
  /** The requests without a response while their connections were disturbed, with the time of their end. */
  readonly abandoned: readonly Request[];
  /** The keys of the operations that the diagnoses show, by line. */
  readonly keys: ReadonlyMap<number, readonly string[]>;
}

/** Adds the abandoned requests to the summaries. The history is read only if a fault has disturbed the clients. */
export async function nameAbandonedRequests(
  diagnoses: readonly Diagnosis[],
  run: { readonly history: string; readonly events: readonly ClusterEvent[] },
): Promise<readonly Diagnosis[]> {
  const faults = run.events.flatMap((one) =>
    one.type === 'fault' && one.outcome === 'injected' && one.effects.includes('disturbs-clients')
      ? one
      : [],
  );
  if (faults.length === 0) return diagnoses;
  const wasDisturbed = ({ time, node = '' }: Request, endNs: number): boolean =>
    faults.some(
      ({ victims, startedNs, healedNs }) =>
        victims.includes(node) && startedNs <= endNs && time <= healedNs,
    );
  const lines = new Set(diagnoses.flatMap(({ operations }) => operations.map(({ line }) => line)));
  const scanned = await scanHistory(run.history, lines, wasDisturbed);
  return diagnoses.map((one) => {
    const fact = stateAbandonedRequests(one, scanned);
    if (fact === undefined) return one;
    const [summary, typicalCause] = [`${one.summary}; ${fact}`, one.typicalCause ?? TYPICAL_CAUSE];
    return { ...one, summary, facts: [...one.facts, fact], typicalCause };
  });
}

async function scanHistory(
  file: string,
  shownLines: ReadonlySet<number>,
  wasDisturbed: (request: Request, endNs: number) => boolean,
): Promise<ScannedHistory> {
  const pending = new Map<number | string, Request>();
  const [abandoned, keys] = [new Array<Request>(), new Map<number, readonly string[]>()];
  let line = 0;
  for await (const text of createInterface({ input: createReadStream(file) })) {
    line++;
    // Only the last line can be torn.
    const event = parseEvent(text);
    if (event === undefined) break;
    const request = pending.get(event.process);
    pending.delete(event.process);
    if (event.type === 'invoke') pending.set(event.process, { ...event, line });
    if (shownLines.has(line)) keys.set(line, listKeys(event));
    if (request !== undefined && event.type === 'info' && wasDisturbed(request, event.time))
      abandoned.push({ ...request, time: event.time });
  }
  return { abandoned, keys };
}

function parseEvent(text: string): RecordedEvent | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function listKeys({ key, f, value }: RecordedEvent): readonly string[] {
  if (key !== undefined) return [key];
  return f === 'txn' && isTxnStepList(value)
    ? value.map((step) => step[1]).filter((one) => typeof one === 'string')
    : [];
}

function isRead({ f, value }: Request): boolean {
  return READ_FUNCTIONS.has(f) || (f === 'txn' && isTxnStepList(value) && value.every(isReadStep));
}

/** Prefers the writes of the key between the operations, then its last write, and then any last request. */
function stateAbandonedRequests(
  { operations, line, key }: Diagnosis,
  { abandoned, keys }: ScannedHistory,
): string | undefined {
  const observer = operations.find((one) => one.line === line) ?? operations.at(-1);
  if (observer === undefined) return undefined;
  const endNs = observer.returnTime ?? observer.invokeTime;
  const own = new Set([key, ...operations.flatMap((one) => keys.get(one.line) ?? [])]);
  const earlier = abandoned.filter(({ time }) => time <= endNs);
  const writes = earlier.filter((one) => !isRead(one) && listKeys(one).some((k) => own.has(k)));
  const between = writes.filter(({ time }) => time >= (operations[0]?.invokeTime ?? 0));
  const named = between.length > 0 ? between.slice(-NAMED_REQUESTS_MAX) : writes.slice(-1);
  const describe = (one: Request): string =>
    `${describeRequest(one)} (line ${one.line}) ${formatDuration(endNs - one.time)} earlier`;
  if (named.length > 0) return `a client had abandoned ${named.map(describe).join(', and ')}`;
  const last = earlier.at(-1);
  return last && `the last request that a client had abandoned was ${describe(last)}`;
}

function describeRequest({ f, key, value }: Request): string {
  const text = value === null ? '' : JSON.stringify(value);
  const shown = text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
  return `${f}(${shown.toWellFormed()})${key === undefined ? '' : ` on ${key}`}`;
}
