import {
  WRITERS,
  writeJsonlLine,
  type FormatName,
  type HistoryEvent,
} from '../../../../checker/index.ts';
import { mulberry32 } from '../../../../checker/testing/generate.ts';
import { simulateEvents } from '../../../../checker/testing/simulate.ts';

/** A history file in one of the supported formats. */
export interface SampleHistoryFile {
  readonly format: FormatName;
  readonly text: string;
  /** True when each event has a line of its own. */
  readonly hasLines: boolean;
}

const SAMPLE_MODEL_NAMES = ['register', 'cas-register', 'kv', 'queue', 'set', 'mutex', 'txn-kv'];

/** Generates one small history of each model, in every format. */
export function generateSamples(seed: number): readonly SampleHistoryFile[] {
  return [
    { format: 'etcd', text: generateEtcdHistory(), hasLines: false },
    ...generateModelSamples(seed),
  ];
}

/** Generates writes and reads of one key, in the format of etcd's robustness tests. */
function generateEtcdHistory(): string {
  const operations = Array.from({ length: 6 }, (_, i) => {
    const isRead = i % 2 === 1;
    const revision = 2 + (i >> 1);
    const value = { Value: String(revision), Hash: 0 };
    const Put = { Key: 'x', Value: value, LeaseID: 0 };
    const written = { Conditions: null, OperationsOnSuccess: [{ Type: 'put-operation', Put }] };
    const kvs = [{ Key: 'x', Value: value, ModRevision: revision }];
    return {
      ClientId: 1,
      Input: isRead
        ? { Type: 'range', Range: { Start: 'x', End: '', Limit: 0, Revision: 0 } }
        : { Type: 'txn', Txn: { ...written, OperationsOnFailure: null } },
      Call: 10 * i,
      Output: isRead
        ? { Range: { KVs: kvs, Count: 1 }, Revision: revision, Error: '' }
        : { Txn: { Failure: false, Results: [{}] }, Revision: revision, Error: '' },
      Return: 10 * i + 5,
    };
  });
  return operations.map((each) => `${JSON.stringify(each, undefined, 2)}\n`).join('');
}

function generateModelSamples(seed: number): readonly SampleHistoryFile[] {
  return SAMPLE_MODEL_NAMES.flatMap((model, i) => {
    const options = { seed: seed + i, model, operations: 12, processes: 3, crashRate: 0.1 };
    const events = simulateEvents(options);
    const written = (name: 'csv' | 'edn' | 'jsonl' | 'txt'): string => {
      const writer = WRITERS.get(name)?.();
      return (writer?.head ?? '') + events.map((event) => writer?.write(event)).join('');
    };
    const objects = events.map((event) => JSON.parse(writeJsonlLine(event)) as unknown);
    const log = written('txt').replaceAll(/^(?=.)/gm, 'INFO  jepsen.util - ');
    return [
      { format: 'jsonl', text: written('jsonl'), hasLines: true },
      { format: 'edn', text: written('edn'), hasLines: false },
      { format: 'edn', text: `[${written('edn').replaceAll('\n', '\n ')}]`, hasLines: false },
      { format: 'txt', text: written('txt'), hasLines: true },
      { format: 'log', text: log, hasLines: true },
      { format: 'csv', text: written('csv'), hasLines: true },
      { format: 'csv', text: formatIntervalTable(events), hasLines: false },
      { format: 'json', text: JSON.stringify(objects, undefined, 1), hasLines: false },
    ] as const;
  });
}

/** Formats the events as a CSV table with one row for each operation. */
function formatIntervalTable(events: readonly HistoryEvent[]): string {
  const begins = new Map<HistoryEvent['process'], HistoryEvent>();
  const rows: string[] = [];
  for (const event of events) {
    const invoke = begins.get(event.process);
    if (event.type === 'invoke') begins.set(event.process, event);
    else if (invoke !== undefined) {
      const fields = [event.process, event.type, event.f, invoke.value, event.value];
      const cells = fields.map((field) => `"${JSON.stringify(field).replaceAll('"', '""')}"`);
      rows.push([...cells, invoke.time, event.time].join(','));
    }
  }
  return `process,type,f,input,output,start,end\n${rows.join('\n')}\n`;
}

type ByteMutator = (bytes: Uint8Array, random: () => number) => Uint8Array;

const SYNTAX_TOKENS_TO_INSERT =
  '{ } [ ] ( ) " \\ : ; , # #_ ## nil null true :ok :invoke "type":"ok" NaN - 1e999'
    .split(' ')
    .concat(['\n', '\r\n', '\t', '\u0000', '\uFEFF']);

const BYTE_MUTATORS: readonly ByteMutator[] = [
  (bytes, random) => {
    const flipped = new Uint8Array(bytes);
    const at = randomOffset(bytes, random);
    flipped[at] = (flipped[at] as number) ^ (1 << Math.floor(8 * random()));
    return flipped;
  },
  // The next mutations truncate the file, repeat a range, and remove a range.
  (bytes, random) => bytes.subarray(0, randomOffset(bytes, random)),
  (bytes, random) => {
    const [from, to] = randomRange(bytes, random);
    return replaceByteRange(bytes, to, to, bytes.subarray(from, to));
  },
  (bytes, random) => replaceByteRange(bytes, ...randomRange(bytes, random), new Uint8Array(0)),
  (bytes, random) => {
    const token =
      SYNTAX_TOKENS_TO_INSERT[Math.floor(SYNTAX_TOKENS_TO_INSERT.length * random())] ?? '';
    const at = randomOffset(bytes, random);
    return replaceByteRange(bytes, at, at, encodeUtf8(token));
  },
  // The next mutations insert deep nesting, a huge number, and invalid UTF-8.
  (bytes, random) => {
    const [open, close] = random() < 0.5 ? ['[', ']'] : ['{"a":', '}'];
    const at = randomOffset(bytes, random);
    const nested = open.repeat(10_000) + (random() < 0.5 ? `1${close.repeat(10_000)}` : '');
    return replaceByteRange(bytes, at, at, encodeUtf8(nested));
  },
  (bytes, random) => {
    const at = randomOffset(bytes, random);
    const digits = `${1 + Math.floor(9 * random())}`.repeat(400);
    return replaceByteRange(bytes, at, at, encodeUtf8(digits));
  },
  (bytes, random) => {
    const at = randomOffset(bytes, random);
    return replaceByteRange(bytes, at, at, Uint8Array.of(0xc3, 0x28, 0xff));
  },
];

/** Applies one to three mutations. The same seed gives the same result. */
export function mutateText(text: string, seed: number): Uint8Array {
  const random = mulberry32(seed);
  let bytes: Uint8Array = encodeUtf8(text);
  const count = 1 + Math.floor(3 * random() ** 2);
  for (let i = 0; i < count; i++) {
    const mutate = BYTE_MUTATORS[Math.floor(BYTE_MUTATORS.length * random())];
    bytes = mutate?.(bytes, random) ?? bytes;
  }
  return bytes;
}

function encodeUtf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function randomOffset(bytes: Uint8Array, random: () => number): number {
  return Math.floor(bytes.length * random());
}

function randomRange(bytes: Uint8Array, random: () => number): readonly [number, number] {
  const from = randomOffset(bytes, random);
  return [from, Math.min(bytes.length, from + 1 + Math.floor(200 * random()))];
}

function replaceByteRange(bytes: Uint8Array, from: number, to: number, by: Uint8Array): Uint8Array {
  return new Uint8Array(Buffer.concat([bytes.subarray(0, from), by, bytes.subarray(to)]));
}
