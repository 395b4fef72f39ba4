/** Append-only logs whose offsets may have gaps, and whose polls may lag. */
import type { Json, Operation } from '../../../checker/index.ts';
import { countValuesBelow } from '../../lib/binary-search.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { PollResult } from '../../lib/log-records.ts';
import { plural } from '../../lib/text.ts';
import { type EventualAnomalyName, type Evidence, formatValue } from './anomalies.ts';
import { explainMissingReads, type FinalPhase, listSome, readerOf } from './history.ts';
import { type CheckContext, type CheckOutcome, identify, type ValueIdentity } from './rules.ts';
import type { OrderedRead } from './delays.ts';

export interface KeySend {
  readonly operation: Operation;
  readonly message: Json;
  /** Undefined unless the send succeeded and reported its offset. */
  readonly offset: number | undefined;
  readonly outcome: 'ok' | 'info' | 'fail';
}

/** The part of a poll that concerns one key. The poll may belong to a transaction that failed. */
export interface KeyPoll {
  readonly operation: Operation;
  /** The position of the consumer; undefined if it is unknown. */
  readonly from: number | undefined;
  /** The poll that left the consumer at that position, if the request does not state it. */
  readonly previous?: Operation | undefined;
  readonly records: PollResult[string];
  /** Whether the response has no message of any key. A node may limit the size of a response. */
  readonly isEmpty: boolean;
}

/** The sends and the polls of each client are in their order. */
export interface KeyHistory {
  readonly sends: KeySend[];
  readonly polls: KeyPoll[];
}

export function createKeyHistory(): KeyHistory {
  return { sends: [], polls: [] };
}

export interface LogHistory {
  readonly keys: ReadonlyMap<string, KeyHistory>;
  /** The successful polls. */
  readonly polls: readonly Operation[];
  readonly phase: FinalPhase;
  /** The readers that need not finish their final polls, because other clients replace them. */
  readonly retired: ReadonlySet<string>;
}

/** A message at an offset, as a send or a poll reported it first. */
interface LogRecord {
  readonly offset: number;
  readonly message: Message;
  readonly proof: Operation;
  knownNs: number;
  isPolled: boolean;
}

interface Message {
  readonly value: Json;
  /** The invocation of the first send that did not fail, and the number of such sends. */
  sendPosition: number;
  sends: number;
  failedSend: Operation | undefined;
  firstRecord: LogRecord | undefined;
  records: number;
  isPolled: boolean;
}

/** How far the final polls of one reader got in one log. */
interface FinalProgress {
  highestOffset: number;
  last: KeyPoll;
}

export function checkLogs(logs: LogHistory, context: CheckContext): CheckOutcome {
  const { keys, polls, phase } = logs;
  const finalReads = polls.filter(({ invokeTime }) => invokeTime >= phase.startNs);
  const missingReads = explainMissingReads(context.history, phase, finalReads);
  const behind = new Set<string>();
  let open = 0;
  for (const [key, history] of keys) {
    context.checkBudget();
    const log = new KeyLog(key, history, logs, context);
    log.checkOrigins();
    log.checkSendOrder();
    log.checkPollOrder();
    open += log.checkDelivery(missingReads === undefined);
    for (const reader of log.listReadersBehind()) behind.add(reader);
    log.measureLag();
  }
  const unreached = `the final polls ended before they reached ${open} of the acknowledged messages`;
  const lagging = listSome([...phase.readers].filter((reader) => behind.has(reader)));
  const unseen = `no poll had returned ${plural(open, 'acknowledged message')} by the last one`;
  return {
    undecided: missingReads ?? (open > 0 ? unreached : undefined),
    caveat:
      lagging !== ''
        ? `the final polls of ${lagging} did not reach the end of every log`
        : open > 0
          ? unseen
          : undefined,
    isMeasured: true,
    finalReads,
  };
}

/** Whether the offsets of a poll do not count up from its position. */
function hasJump({ from = 0, records }: KeyPoll): boolean {
  return records.some((record, i) => record[0] !== from + i);
}

class KeyLog {
  readonly #key: string;
  readonly #acknowledged: readonly KeySend[];
  /** The message of each acknowledged send. */
  readonly #acknowledgedMessages: Message[] = [];
  readonly #polls: readonly KeyPoll[];
  readonly #finalPolls: readonly KeyPoll[];
  readonly #context: CheckContext;
  readonly #messages = new Map<ValueIdentity, Message>();
  /** The first record at each offset, and the others by their offset and message. */
  readonly #recordsByPlace = new Map<number | string, LogRecord>();
  /** Ordered by offset. */
  readonly #records: readonly LogRecord[];
  readonly #offsets: readonly number[];
  /** The first successful poll of each message that had no earlier send. */
  readonly #unsent = new Map<Message, Operation>();
  readonly #progress = new Map<string, FinalProgress>();
  /** The readers whose final polls must show that a message is missing. */
  readonly #readers: readonly string[];

  constructor(
    key: string,
    { sends, polls }: KeyHistory,
    { phase, retired }: LogHistory,
    context: CheckContext,
  ) {
    this.#key = key;
    this.#acknowledged = sends.filter(({ outcome }) => outcome === 'ok');
    this.#polls = polls;
    this.#finalPolls = polls.filter(
      ({ operation }) => operation.outcome === 'ok' && operation.invokeTime >= phase.startNs,
    );
    this.#context = context;
    for (const send of sends) this.#addSend(send);
    this.#acknowledged.forEach(({ operation, offset }, i) => {
      if (offset !== undefined)
        this.#addRecord(offset, this.#acknowledgedMessages[i] as Message, operation);
    });
    for (const poll of polls) this.#addPoll(poll);
    this.#records = [...this.#recordsByPlace.values()].toSorted((a, b) => a.offset - b.offset);
    this.#offsets = this.#records.map(({ offset }) => offset);
    for (const poll of this.#finalPolls) this.#addFinalPoll(poll);
    const readers = new Set([...context.history.nodes, ...this.#progress.keys()]);
    this.#readers = [...readers.difference(retired)];
  }

  #report(
    name: EventualAnomalyName,
    describe: () => Omit<Evidence, 'key'>,
    lost?: Operation,
  ): void {
    const key = this.#key;
    const describeWithKey = (): Evidence => {
      const { sentence, operations } = describe();
      return { key, sentence: `key ${key}: ${sentence}`, operations };
    };
    this.#context.anomalies.add(name, describeWithKey, lost, key);
  }

  #findMessage(value: Json): Message {
    return getOrCreate(this.#messages, identify(value), () => ({
      value,
      sendPosition: 0,
      sends: 0,
      failedSend: undefined,
      firstRecord: undefined,
      records: 0,
      isPolled: false,
    }));
  }

  #addSend({ operation, message: value, outcome }: KeySend): void {
    const message = this.#findMessage(value);
    if (outcome === 'fail') message.failedSend ??= operation;
    else if (message.sends++ === 0) message.sendPosition = operation.invoke;
    if (outcome === 'ok') this.#acknowledgedMessages.push(message);
  }

  #addPoll({ operation, records }: KeyPoll): void {
    for (const { 0: offset, 1: value } of records) {
      // Most polls repeat a known record, which saves the search for its message.
      let record = this.#recordsByPlace.get(offset);
      if (record?.message.value === value)
        record.knownNs = Math.min(record.knownNs, operation.returnTime);
      else record = this.#addRecord(offset, this.#findMessage(value), operation);
      if (operation.outcome !== 'ok') continue;
      const { message } = record;
      record.isPolled = message.isPolled = true;
      const isSent = message.sends > 0 && message.sendPosition < operation.return;
      if (!isSent && !this.#unsent.has(message)) this.#unsent.set(message, operation);
    }
  }

  #addFinalPoll(poll: KeyPoll): void {
    const start = (): FinalProgress => ({ highestOffset: -Infinity, last: poll });
    const progress = getOrCreate(this.#progress, readerOf(poll.operation), start);
    progress.last = poll;
    for (const { 0: offset } of poll.records)
      progress.highestOffset = Math.max(progress.highestOffset, offset);
  }

  /** Offsets and sent messages must correspond one to one. */
  #addRecord(offset: number, message: Message, proof: Operation): LogRecord {
    const { value } = message;
    const rival = this.#recordsByPlace.get(offset);
    const isConflict = rival !== undefined && rival.message !== message;
    const place = isConflict ? `${offset} ${identify(value)}` : offset;
    const known = isConflict ? this.#recordsByPlace.get(place) : rival;
    if (known !== undefined) {
      known.knownNs = Math.min(known.knownNs, proof.returnTime);
      return known;
    }
    const record = { offset, message, proof, knownNs: proof.returnTime, isPolled: false };
    this.#recordsByPlace.set(place, record);
    if (isConflict) {
      this.#report('offset-conflict', () => ({
        sentence: `${formatValue(rival.message.value)} and ${formatValue(value)} both have offset ${offset}`,
        operations: [rival.proof, proof],
      }));
    }
    const twin = (message.firstRecord ??= record);
    if (++message.records > Math.max(1, message.sends)) {
      this.#report('duplicate-message', () => ({
        sentence: `${formatValue(value)} has the offsets ${twin.offset} and ${offset}`,
        operations: [twin.proof, proof],
      }));
    }
    return record;
  }

  /** Every polled message needs an earlier send that did not fail. */
  checkOrigins(): void {
    for (const [{ value, failedSend }, poll] of this.#unsent) {
      const ending = failedSend ? 'whose send had failed' : 'which no client had sent';
      this.#report(failedSend ? 'failed-update' : 'unsent-value', () => ({
        sentence: `a poll returned ${formatValue(value)}, ${ending}`,
        operations: [failedSend, poll],
      }));
    }
  }

  checkSendOrder(): void {
    const latest = new Map<number, KeySend>();
    for (const send of this.#acknowledged) {
      const { operation, offset } = send;
      if (offset === undefined) continue;
      const before = latest.get(operation.process);
      latest.set(operation.process, send);
      if (before?.offset === undefined || offset > before.offset) continue;
      this.#report('nonmonotonic-send', () => ({
        sentence: `one client got offset ${before.offset} for a send, and then offset ${offset}`,
        operations: [before.operation, operation],
      }));
    }
  }

  /** A poll from 0 may start anywhere, because a node may discard the committed messages. */
  checkPollOrder(): void {
    for (const { operation, from = 0, previous: earlierPoll, records } of this.#polls.filter(
      hasJump,
    )) {
      for (const [i, [offset]] of records.entries()) {
        if (i === 0 && from === 0) continue;
        const previous = records[i - 1]?.[0] ?? from - 1;
        const next = this.#records[countValuesBelow(this.#offsets, previous + 1)];
        const skipped = next !== undefined && next.offset < offset ? next : undefined;
        if (offset > previous && skipped === undefined) continue;
        const isRequest = i === 0 && earlierPoll === undefined;
        const place = isRequest ? `for a request from offset ${from}` : `after offset ${previous}`;
        this.#report(skipped ? 'poll-skip' : 'nonmonotonic-poll', () => ({
          sentence:
            `a poll returned offset ${offset} ${place}` +
            (skipped
              ? `, and skipped ${formatValue(skipped.message.value)} at offset ${skipped.offset}`
              : ''),
          operations: [skipped?.proof, i === 0 ? earlierPoll : undefined, operation],
        }));
        break;
      }
    }
  }

  /**
   * Some poll must return each acknowledged message. A message counts as missing only if the final
   * polls of every node have passed its offset or come back empty.
   *
   * @param haveAllServed - whether every reader has served a final poll
   * @returns the number of messages that no poll returned, but that are not proven missing
   */
  checkDelivery(haveAllServed: boolean): number {
    const unpolled = this.#acknowledged.filter(
      (send, i) => !this.#isDelivered(send, this.#acknowledgedMessages[i] as Message),
    );
    if (unpolled.length === 0 || !haveAllServed) return unpolled.length;
    const reachOf = (progress: FinalProgress | undefined): number =>
      progress?.last.isEmpty === true ? Infinity : (progress?.highestOffset ?? -Infinity);
    const all = [...this.#progress.values()];
    const provenUpTo = this.#readers.reduce(
      (least, reader) => Math.min(least, reachOf(this.#progress.get(reader))),
      all.reduce((most, progress) => Math.max(most, reachOf(progress)), -Infinity),
    );
    const highest = all.reduce((most, one) => Math.max(most, one.highestOffset), -Infinity);
    const missing = unpolled.filter(({ offset = Infinity }) => offset <= provenUpTo);
    for (const { operation, message, offset = Infinity } of missing) {
      const isPassed = offset <= highest;
      const describe = (): Evidence => {
        const place = offset === Infinity ? 'without an offset' : `at offset ${offset}`;
        const ending = isPassed ? 'although polls reached that offset' : 'by the end';
        const witness =
          this.#finalPolls.find(({ records }) => records.some(([at]) => at >= offset)) ??
          all.find(({ last }) => last.isEmpty)?.last;
        return {
          sentence: `no poll returned ${formatValue(message)}, acknowledged ${place}, ${ending}`,
          operations: [operation, witness?.operation],
        };
      };
      this.#report(isPassed ? 'lost-message' : 'unseen-message', describe, operation);
    }
    return unpolled.length - missing.length;
  }

  /** If clients sent one value several times, only the offsets distinguish the messages. */
  #isDelivered({ operation, offset }: KeySend, message: Message): boolean {
    const { sends, isPolled } = message;
    if (sends === 1 || offset === undefined) return isPolled;
    return this.#addRecord(offset, message, operation).isPolled;
  }

  /** Returns the readers whose final polls did not reach the last acknowledged message. */
  listReadersBehind(): readonly string[] {
    const end = this.#acknowledged.reduce((max, { offset = max }) => Math.max(max, offset), -1);
    if (end < 0) return [];
    return this.#readers.filter((one) => (this.#progress.get(one)?.highestOffset ?? -1) < end);
  }

  /** Only an empty response proves a lag. */
  measureLag(): void {
    const known = this.#records.filter(({ knownNs }) => knownNs < Infinity);
    const offsets = known.map(({ offset }) => offset);
    const reads: OrderedRead[] = [];
    for (const { operation: read, from, records, isEmpty } of this.#polls) {
      if (read.outcome !== 'ok' || (isEmpty ? from === undefined : records.length === 0)) continue;
      const dueFrom = countValuesBelow(offsets, from ?? 0);
      reads.push({ read, dueFrom, missedFrom: isEmpty ? dueFrom : offsets.length });
    }
    this.#context.delays.recordOrderedReads(
      known.map(({ knownNs }) => knownNs),
      reads,
    );
  }
}
