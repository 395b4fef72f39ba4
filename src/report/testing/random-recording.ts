import {
  MODELS,
  writeJsonlLine,
  type HistoryEvent,
  type Json,
  type Model,
} from '../../../checker/index.ts';
import { generateCorruptedEvents } from '../../../checker/testing/corrupted-events.ts';
import { mulberry32 } from '../../../checker/testing/generate.ts';
import type { HistoryReadSettings } from '../../analysis/histories/read.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';

/** `run` is the format of `gong run`, and `intervals` has one row per operation in any order. */
const HISTORY_FILE_STYLES = ['run', 'run', 'named', 'untimed', 'intervals'] as const;
const NODE_NAMES = ['n1', 'n2', 'n3'] as const;
const FAULT_KINDS = ['partition', 'kill', 'pause'] as const;

/** Initial states that one operation produces, so that an explanation can name it. */
const INITIAL_STATES: Readonly<Record<string, Json>> = {
  register: 1,
  'cas-register': 1,
  kv: 1,
  set: [1],
  queue: [1],
  'unordered-queue': [1],
  stack: [1],
  'append-list': [1],
  counter: 2,
  'grow-counter': 2,
  mutex: true,
};

export interface EventWithLineNumber extends HistoryEvent {
  readonly line: number;
}

/** An operation or a fault. */
export interface OperationOrFaultSpan {
  readonly begin: EventWithLineNumber;
  /** The `ok`, `fail` or `info` of an operation, or the heal of a fault. */
  readonly end: EventWithLineNumber | undefined;
}

/** A history file and the facts that it records. None of them come from Gong's readers. */
export interface GeneratedHistoryFile {
  readonly model: Model;
  readonly style: (typeof HISTORY_FILE_STYLES)[number];
  readonly text: string;
  readonly reading: HistoryReadSettings;
  readonly events: readonly EventWithLineNumber[];
  readonly operations: readonly OperationOrFaultSpan[];
  readonly faults: readonly OperationOrFaultSpan[];
}

type RandomNumberSource = () => number;

function pickRandom<T>(random: RandomNumberSource, from: readonly T[]): T {
  return defined(from[Math.floor(random() * from.length)], 'cannot pick from an empty list');
}

/** Generates a history with wrong results, unsuccessful operations and overlapping faults. */
export function generateRecordedHistory(name: string, seed: number): GeneratedHistoryFile {
  const model = defined(MODELS.get(name), `there is no model named ${name}`);
  const random = mulberry32(seed ^ 0x5eed);
  const style = pickRandom(random, HISTORY_FILE_STYLES);
  const served = assignNodes(generateCorruptedEvents(name, seed), random);
  let time = 0;
  const timed = (style === 'intervals' ? served : insertFaults(served, random)).map(
    (event, index): EventWithLineNumber => {
      if (index > 0) time += Math.ceil(random() * 9) * MILLISECOND;
      return { ...event, index, time, line: index + 1 };
    },
  );
  const { text, events } =
    style === 'intervals'
      ? formatAsIntervalRows(timed, random)
      : { text: timed.map((event) => formatEventLine(event, style)).join(''), events: timed };
  const state = random() < 0.25 ? INITIAL_STATES[name] : undefined;
  const reading: HistoryReadSettings = {
    ...(style === 'intervals' && { timeUnit: 'ms' }),
    ...(style === 'named' && { timeUnit: 'ns' }),
    ...(state !== undefined && { firstStates: { all: { type: 'known', state } } }),
  };
  const { operations, faults } = pairOperationsAndFaults(events);
  return { model, style, text, reading, events, operations, faults };
}

function assignNodes(
  events: readonly HistoryEvent[],
  random: RandomNumberSource,
): readonly HistoryEvent[] {
  return events.map((event) => {
    const node = defined(
      NODE_NAMES[Number(event.process) % NODE_NAMES.length],
      'the process has no node',
    );
    const isServed = event.type === 'ok' && random() < 0.7;
    return { ...event, node, ...(isServed && { servedBy: pickRandom(random, NODE_NAMES) }) };
  });
}

/** Inserts faults that may overlap, may never heal and may have no number. */
function insertFaults(
  events: readonly HistoryEvent[],
  random: RandomNumberSource,
): readonly HistoryEvent[] {
  const isNumbered = random() < 0.7;
  const open = new Map<string, number>();
  return events.flatMap((event, at) => {
    if (random() > 0.25) return [event];
    const f = pickRandom(random, FAULT_KINDS);
    const healed = open.get(f);
    const number = isNumbered && { fault: healed ?? at };
    if (!open.delete(f)) open.set(f, at);
    const value =
      healed === undefined
        ? { phase: 'start', ...number, victims: [pickRandom(random, NODE_NAMES)] }
        : { phase: 'heal', ...number };
    return [{ index: 0, time: 0, type: 'info', process: 'nemesis', f, value } as const, event];
  });
}

function formatEventLine(
  recorded: EventWithLineNumber,
  style: GeneratedHistoryFile['style'],
): string {
  const { line: _line, ...event } = recorded;
  if (style === 'run') return writeJsonlLine(event);
  const { index: _index, time, ...untimed } = event;
  const process = event.process === 'nemesis' ? 'nemesis' : `client-${event.process}`;
  return `${JSON.stringify(style === 'named' ? { ...untimed, time, process } : untimed)}\n`;
}

function formatAsIntervalRows(
  events: readonly EventWithLineNumber[],
  random: RandomNumberSource,
): Pick<GeneratedHistoryFile, 'text' | 'events'> {
  const rows = pairOperationsAndFaults(events)
    .operations.map((operation) => ({ ...operation, rank: random() }))
    .toSorted((a, b) => a.rank - b.rank);
  const lines = rows.map(({ begin, end }) => {
    const { process, f, key, node, value: input, time } = begin;
    const { type = 'info', value: output, applied, servedBy } = end ?? {};
    const times = { start: time / MILLISECOND, end: end && end.time / MILLISECOND };
    const row = { process, type, f, key, input, output, applied, node, servedBy, ...times };
    return `${JSON.stringify(row)}\n`;
  });
  const lineOf = (event: EventWithLineNumber): number =>
    1 + rows.findIndex(({ begin, end }) => event === begin || event === end);
  return {
    text: lines.join(''),
    events: events.map((event) => ({ ...event, line: lineOf(event) })),
  };
}

function pairOperationsAndFaults(
  events: readonly EventWithLineNumber[],
): Pick<GeneratedHistoryFile, 'operations' | 'faults'> {
  const pairs = (
    isBegin: (event: EventWithLineNumber) => boolean,
    isEnd: (event: EventWithLineNumber, begin: EventWithLineNumber) => boolean,
  ): readonly OperationOrFaultSpan[] =>
    events.filter(isBegin).map((begin) => ({
      begin,
      end: events.find((event) => event.index > begin.index && isEnd(event, begin)),
    }));
  return {
    operations: pairs(
      ({ type }) => type === 'invoke',
      (event, begin) => event.process === begin.process,
    ),
    faults: pairs(
      (event) => event.process === 'nemesis' && readFaultVictims(event).length > 0,
      (event, begin) => event.process === 'nemesis' && event.f === begin.f,
    ),
  };
}

/** Returns the victims of a fault's start event; none for a heal event. */
export function readFaultVictims({ value }: HistoryEvent): readonly string[] {
  return (value as { readonly victims?: readonly string[] }).victims ?? [];
}
