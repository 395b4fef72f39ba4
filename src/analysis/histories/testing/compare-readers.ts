import { deepStrictEqual } from 'node:assert';
import { Readable } from 'node:stream';
import {
  describeTransaction,
  type Json,
  Table,
  transactionsOf,
} from '../../../../checker/index.ts';
import { SessionAssigner } from '../../../../checker/sessions.ts';
import { canonicalJson } from '../../../../checker/history/json.ts';
import { ABORTED } from '../../../../checker/transactions/history.ts';
import {
  FastTransactionReader,
  type TransactionHistory,
} from '../../../../checker/transactions/index.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import { usageError } from '../../../lib/failure-message.ts';
import { type ByteSource, byteSourceFromStream, decodeLeadingBytes } from '../byte-source.ts';
import { type LoadedHistory, type HistoryReadSettings, readHistoryWithFallback } from '../read.ts';
import { generateRandomHistory, type GeneratedHistory } from './generate-recording.ts';
import { serializeRecording, type SerializedHistory } from './serialize.ts';

/** The code path that a test case took, so that callers can assert coverage of all paths. */
export type ReaderCodePath =
  | 'objects'
  | 'fast'
  | 'declined'
  | 'damaged, fast'
  | 'damaged, declined';

const AUTO_READ_SETTINGS: HistoryReadSettings = { isIndependent: 'auto', isTransactional: 'auto' };
/** The bytes used to corrupt a text: all are significant in JSON or EDN. */
const CORRUPTING_BYTES = new TextEncoder().encode('{}[]():"\\ \n,09-.e#;_');

/**
 * Serializes a random history in a random style and asserts that every reader returns the original
 * operations. If the fast reader accepts a corrupted text, the general reader must agree.
 */
async function compareReaders(seed: string): Promise<ReaderCodePath> {
  const random = makeRandom(seed);
  const recording = generateRandomHistory(random);
  const serialized = serializeRecording(recording, random);
  const bytes = new TextEncoder().encode(serialized.text);
  try {
    return recording.kind.endsWith('transactions')
      ? await compareTxnReaders(recording, serialized, bytes, random)
      : await compareReadOperations(recording, serialized, bytes);
  } catch (cause) {
    const text = new TextDecoder().decode(bytes).replace(/ {100,}/, ' ');
    throw new Error(`the readers disagree with seed ${seed}:\n${text}\n${String(cause)}`, {
      cause,
    });
  }
}

async function readHistoryBytes(
  bytes: Uint8Array,
  reading: HistoryReadSettings,
): Promise<LoadedHistory> {
  const source = (): Promise<ByteSource> =>
    byteSourceFromStream(Readable.from([Buffer.from(bytes)]), bytes.length);
  return readHistoryWithFallback(
    { path: 'history', head: decodeLeadingBytes(bytes), source },
    { reading },
  );
}

/** Disables all fast paths by setting an empty field mapping. */
function disableFastPaths(reading: HistoryReadSettings): HistoryReadSettings {
  return { ...reading, mapping: {} };
}

async function compareReadOperations(
  { operations }: GeneratedHistory,
  serialized: SerializedHistory,
  bytes: Uint8Array,
): Promise<ReaderCodePath> {
  // Without a key field, only a read or a CAS shows that values are pairs.
  const showsKeys = operations.some(
    ({ f, key }) => f === 'read' || (f === 'cas' && !Array.isArray(key)),
  );
  const reading: HistoryReadSettings = {
    ...AUTO_READ_SETTINGS,
    ...(serialized.format === 'edn' && { nil: 'absent' }),
    ...(serialized.hasPairs && !showsKeys && { isIndependent: true }),
  };
  const [fast, slow] = [
    await readHistoryBytes(bytes, reading),
    await readHistoryBytes(bytes, disableFastPaths(reading)),
  ];
  const viewOf = ({ columns, lines, failed, fields }: LoadedHistory) => ({
    ignored: fields?.ignored,
    failed,
    operations: new Table(columns)
      .operations()
      .map((its) => ({ ...its, line: lines?.[its.id] ?? its.id + 1 })),
  });
  deepStrictEqual(viewOf(fast), viewOf(slow));
  const happened = operations.filter(({ outcome }) => outcome !== 'fail');
  const sessions = new SessionAssigner(fast.columns);
  const keyNumbers = (keys: readonly (Json | undefined)[]): readonly number[] =>
    keys.map((key) =>
      keys.findIndex((its) => canonicalJson(its ?? null) === canonicalJson(key ?? null)),
    );
  const found = viewOf(fast).operations;
  deepStrictEqual(
    found.map(({ f, input, output, outcome, process, invokeTime, returnTime }) => {
      const client = sessions.names[sessions.assignNextSession(process, invokeTime, returnTime)];
      return { f, input, output, outcome, client: client?.replace('process ', '') };
    }),
    happened.map(({ f, input, output, outcome, client }) => {
      return {
        f,
        input,
        output: outcome === 'ok' ? output : null,
        outcome,
        client: serialized.nameOf(client),
      };
    }),
  );
  deepStrictEqual(
    keyNumbers(found.map(({ key }) => key)),
    keyNumbers(happened.map(({ key }) => key)),
  );
  deepStrictEqual(
    found.map((a) => found.map((b) => a.return < b.invoke)),
    happened.map((a) => happened.map((b) => a.outcome === 'ok' && a.end < b.start)),
  );
  return 'objects';
}

async function compareTxnReaders(
  { operations }: GeneratedHistory,
  serialized: SerializedHistory,
  bytes: Uint8Array,
  random: SeededRandomGenerator,
): Promise<ReaderCodePath> {
  const isDamaged = random.float() < 0.3;
  if (isDamaged) {
    // Skip the padding, which makes up most of a padded text.
    const offsets = [...bytes.keys()].filter((at) => bytes[at] !== 0x20 || bytes[at + 1] !== 0x20);
    bytes[random.pick(offsets)] = random.pick([...CORRUPTING_BYTES]);
  }
  const fast = readWithFastReader(bytes, random);
  if (isDamaged && fast === undefined) return 'damaged, declined';
  const reading: HistoryReadSettings = {
    ...AUTO_READ_SETTINGS,
    nil: 'absent',
    isTransactional: true,
  };
  const slow = extractTransactions(await readHistoryBytes(bytes, disableFastPaths(reading)));
  deepStrictEqual(
    toComparableView(extractTransactions(await readHistoryBytes(bytes, reading))),
    toComparableView(slow),
  );
  if (fast !== undefined) deepStrictEqual(toComparableView(fast), toComparableView(slow));
  if (isDamaged) return 'damaged, fast';
  const stepsOf = (history: TransactionHistory, rows: readonly number[]): readonly string[] =>
    rows.map((row) => describeTransaction(history, row).replace(/^line \d+, /, ''));
  const [aborted, rows] = [true, false].map((isAborted) =>
    [...slow.outcome.keys()].filter((row) => (slow.outcome[row] === ABORTED) === isAborted),
  ) as [number[], number[]];
  const happened = operations.filter(({ outcome }) => outcome !== 'fail');
  const failed = operations.filter(({ outcome }) => outcome === 'fail');
  deepStrictEqual(
    stepsOf(slow, rows),
    happened.map((its) => describeExpectedTxn(its, serialized)),
  );
  // The position of an aborted transaction has no meaning.
  deepStrictEqual(
    stepsOf(slow, aborted).toSorted(),
    failed.map((its) => describeExpectedTxn(its, serialized)).toSorted(),
  );
  deepStrictEqual(
    rows.map((a) => rows.map((b) => (slow.complete[a] as number) < (slow.invoke[b] as number))),
    happened.map((a) => happened.map((b) => a.outcome === 'ok' && a.end < b.start)),
  );
  return fast === undefined ? 'declined' : 'fast';
}

function readWithFastReader(
  bytes: Uint8Array,
  random: SeededRandomGenerator,
): TransactionHistory | undefined {
  const reader = new FastTransactionReader();
  const cut = random.integer(0, bytes.length);
  const isAccepted = reader.push(bytes.subarray(0, cut)) && reader.push(bytes.subarray(cut));
  return isAccepted ? reader.finish() : undefined;
}

function extractTransactions(history: LoadedHistory): TransactionHistory {
  const transactions = transactionsOf(history);
  if (!('message' in transactions)) return transactions;
  const what = `${transactions.line}: ${transactions.message}`;
  throw usageError({ code: 'GONG-E391', what, why: '', fix: '' });
}

/** Returns a comparable view of each transaction: its description, session and real-time order. */
function toComparableView(history: TransactionHistory) {
  const { size, invoke, complete, process } = history;
  const rows = Array.from({ length: size }, (_, row) => row);
  return rows.map((row) => ({
    description: describeTransaction(history, row),
    session: process.indexOf(process[row] as number),
    precedes: rows.map((other) => (complete[row] as number) < (invoke[other] as number)),
  }));
}

function describeExpectedTxn(
  { client, outcome, input, output }: GeneratedHistory['operations'][number],
  serialized: SerializedHistory,
): string {
  const name = (value: Json = null): string => {
    if (value === null) return 'nil';
    return typeof value === 'string' && /^[a-zé]/.test(value) && value !== 'nil'
      ? value
      : canonicalJson(value);
  };
  const steps = ((outcome === 'ok' ? output : input) as readonly (readonly Json[])[]).map(
    ([verb, key, value = null]) => {
      const result = Array.isArray(value)
        ? `[${value.map((its: Json) => name(its)).join(' ')}]`
        : name(value);
      return `${name(verb)} ${name(key)} ${verb === 'r' && outcome !== 'ok' ? '?' : result}`;
    },
  );
  const fate = { ok: '', fail: ' (aborted)', info: ' (outcome unknown)' }[outcome];
  return `process ${serialized.nameOf(client)}: ${steps.join(', ')}${fate}`;
}

/** Runs `count` random cases and returns how many took each code path. */
export async function compareReadersOnSeeds(
  seed: string,
  count: number,
): Promise<Readonly<Record<ReaderCodePath, number>>> {
  const paths = { objects: 0, fast: 0, declined: 0, 'damaged, fast': 0, 'damaged, declined': 0 };
  for (let i = 0; i < count; i++) paths[await compareReaders(`${seed}/${i}`)]++;
  return paths;
}
