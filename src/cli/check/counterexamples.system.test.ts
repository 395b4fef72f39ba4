import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { IS_LONG_FORM } from '../../../checker/testing/runs.ts';
import { MODELS, pair, type HistoryEvent, type Json } from '../../../checker/index.ts';
import { generateHistory } from '../../dev/benchmarks/checker/history.ts';
import type { HistoryOptions } from '../../dev/benchmarks/checker/simulated-object.ts';
import { HISTORY_CORPUS_DIR } from '../../dev/testing/needs.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { gong, createTempDirectory, readJsonLines } from '../../dev/acceptance/gong.ts';
import { must } from '../../dev/acceptance/scenario.ts';

interface CounterexampleOperation {
  readonly id: number;
  readonly f: string;
  readonly key: string | null;
  readonly input: Json;
  readonly output: Json;
  readonly returnIndex: number | null;
  readonly isWeak: boolean;
  readonly isOwn: boolean;
}

interface Verdict {
  readonly file: string;
  readonly valid: boolean | 'unknown' | null;
  readonly model: string;
  readonly failures: readonly {
    readonly key: string | null;
    readonly counterexample: {
      readonly isMinimal: boolean;
      readonly operations: readonly CounterexampleOperation[];
    } | null;
  }[];
}

interface InvalidHistoryCase {
  readonly file: string;
  readonly model: string;
  /** The largest allowed counterexample, including operations that the checker adds. */
  readonly operationsMax: number;
}

/** A history that was derived from a counterexample, and its expected verdict. */
interface CounterexampleVariant {
  readonly file: string;
  readonly valid: boolean | 'unknown';
  readonly events: number;
}

/**
 * Histories up to this size go to the WGL search, which shares no code with the specialized
 * engines.
 */
const WGL_ENGINE_EVENTS_MAX = 26;
const FILES_PER_PROCESS = 200;
/** The largest allowed counterexample for one stale read of a register. */
const STALE_READ_OPERATIONS_MAX = 12;

const hasCorpus = await isTestDependencyAvailable('corpus');

test('every printed counterexample is not linearizable until any one operation is weakened', async () => {
  const id = `counterexamples-${process.pid}`;
  await using directory = await createTempDirectory();
  // In the short form, the test of the corpus evidence checks these histories in process.
  const known = IS_LONG_FORM && hasCorpus ? listInvalidCorpusCases() : [];
  const cases = [
    ...known,
    ...(await generateInvalidHistories(
      directory.path,
      IS_LONG_FORM ? 500 : GENERATED_HISTORY_SPECS.length,
    )),
  ];
  let checked = 0;
  for (const [model, some] of Map.groupBy(cases, (one) => one.model)) {
    const verdicts = await checkHistoryFiles(
      some.map(({ file }) => file),
      ['--model', model],
      id,
    );
    const derived: CounterexampleVariant[] = [];
    for (const [i, verdict] of verdicts.entries()) {
      must(verdict.valid === false, `${verdict.file}: ${verdict.valid}`);
      const events = readJsonLines(verdict.file) as readonly HistoryEvent[];
      for (const { key, counterexample } of verdict.failures) {
        const name = `${verdict.file}, key ${key}`;
        must(counterexample !== null, `${name}: no counterexample`);
        must(counterexample.isMinimal, `${name}: not minimal`);
        const size = counterexample.operations.length;
        must(size <= (some[i]?.operationsMax ?? 0), `${name}: ${size} operations`);
        checked++;
        const stem = path.join(directory.path, `derived-${checked}`);
        derived.push(
          ...(await writeDerivedHistories(events, counterexample.operations, model, stem)),
        );
      }
    }
    // The counterexample for a lost queue element has all earlier dequeues: too many for the WGL
    // search.
    for (const [engine, few] of Map.groupBy(derived, chooseEngine)) {
      const files = few.map(({ file }) => file);
      const results = await checkHistoryFiles(files, ['--model', model, '--engine', engine], id);
      for (const [at, { file, valid }] of results.entries()) {
        const expected = few[at]?.valid;
        must(valid === expected, `${file} is ${valid}, expected ${expected}`);
      }
    }
  }
  expect(checked).toBeGreaterThan(0);
});

function chooseEngine({ events }: CounterexampleVariant): 'wgl' | 'auto' {
  return events <= WGL_ENGINE_EVENTS_MAX ? 'wgl' : 'auto';
}

/** Checks the files in batches of `FILES_PER_PROCESS` per process. */
async function checkHistoryFiles(
  files: readonly string[],
  flags: readonly string[],
  id: string,
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  for (let i = 0; i < files.length; i += FILES_PER_PROCESS) {
    const some = files.slice(i, i + FILES_PER_PROCESS);
    const ended = await gong(['check', ...some, '--json', ...flags], { id });
    const lines = ended.stdout.trimEnd().split('\n');
    must(lines.length === some.length, `exit ${ended.code}: ${ended.stderr.slice(0, 2000)}`);
    verdicts.push(...lines.map((line) => JSON.parse(line)));
  }
  return verdicts;
}

/**
 * Writes the counterexample as a history, and one variant for each completed operation, in which
 * that operation is weakened.
 */
async function writeDerivedHistories(
  events: readonly HistoryEvent[],
  members: readonly CounterexampleOperation[],
  modelName: string,
  stem: string,
): Promise<readonly CounterexampleVariant[]> {
  const model = MODELS.get(modelName);
  must(model !== undefined, `there is a model ${modelName}`);
  const byId = new Map(members.map((member) => [member.id, member]));
  const own = members.filter(({ isOwn }) => isOwn).flatMap(buildInitialStateEvents);
  // Events are ordered by their original index. Those that the checker added come first.
  const chosen = [...own, ...selectOperationEvents(events, byId)]
    .toSorted((a, b) => a.index - b.index)
    .map((event, index) => ({ ...event, index }));
  const paired = pair(chosen);
  must(paired.ok, `${stem}: no history`);
  const strong = paired.history.operations.filter(({ outcome }) => outcome === 'ok');
  const written: CounterexampleVariant[] = [];
  const write = async (
    suffix: string,
    some: readonly HistoryEvent[],
    valid: CounterexampleVariant['valid'],
  ) => {
    const file = `${stem}-${suffix}.jsonl`;
    const lines = some.map((event, index) => `${JSON.stringify({ ...event, index })}\n`);
    await writeFile(file, lines.join(''));
    written.push({ file, valid, events: some.length });
  };
  await write('whole', chosen, false);
  for (const operation of strong) {
    const isDropped = model.isReadOnly(operation);
    const rest = chosen.filter(
      ({ index }) => index !== operation.return && !(isDropped && index === operation.invoke),
    );
    // A history without a completed operation proves nothing.
    await write(`without-${operation.id}`, rest, strong.length > 1 || 'unknown');
  }
  return written;
}

/**
 * Selects the events of the counterexample's operations. Weakened operations have no completion.
 */
function selectOperationEvents(
  events: readonly HistoryEvent[],
  byId: ReadonlyMap<number, CounterexampleOperation>,
): readonly HistoryEvent[] {
  const underWay = new Map<number | 'nemesis', CounterexampleOperation | undefined>();
  return events
    .filter((event) => {
      if (event.process === 'nemesis') return false;
      if (event.type === 'invoke') {
        const member = byId.get(event.index);
        underWay.set(event.process, member);
        return member !== undefined;
      }
      return event.type === 'ok' && underWay.get(event.process)?.isWeak === false;
    })
    .map((event, i, all) => assignUniqueProcess(event, i, all));
}

/**
 * Gives every operation its own process, because a process cannot continue after a weakened
 * operation.
 */
function assignUniqueProcess(
  event: HistoryEvent,
  at: number,
  all: readonly HistoryEvent[],
): HistoryEvent {
  const invoked =
    event.type === 'invoke'
      ? at
      : all.findLastIndex(
          (other, i) => i < at && other.process === event.process && other.type === 'invoke',
        );
  return { ...event, process: invoked };
}

/** Returns the events of an operation that the checker added before the start of the history. */
function buildInitialStateEvents(
  { id, f, key, input, output, returnIndex }: CounterexampleOperation,
  at: number,
): readonly HistoryEvent[] {
  const common = { time: 0, process: 1_000_000_000 + at, f, ...(key === null ? {} : { key }) };
  const invoke = { ...common, index: id, type: 'invoke', value: input } as const;
  return returnIndex === null
    ? [invoke]
    : [invoke, { ...common, index: returnIndex, type: 'ok', value: output }];
}

function listInvalidCorpusCases(): readonly InvalidHistoryCase[] {
  const index: readonly { file: string; format: string; model: string; valid: boolean }[] =
    JSON.parse(readFileSync(path.join(HISTORY_CORPUS_DIR, 'index.json'), 'utf8'));
  return index
    .filter(({ format, valid }) => format === 'jsonl' && !valid)
    .map(({ file, model }) => ({
      file: path.join(HISTORY_CORPUS_DIR, file),
      model,
      operationsMax: Infinity,
    }));
}

const GENERATED_HISTORY_SPECS: readonly {
  readonly model: string;
  readonly operationsMax: number;
  readonly options: Partial<HistoryOptions> & Pick<HistoryOptions, 'object'>;
}[] = [
  { model: 'register', operationsMax: STALE_READ_OPERATIONS_MAX, options: { object: 'register' } },
  {
    model: 'register',
    operationsMax: STALE_READ_OPERATIONS_MAX,
    options: { object: 'register', values: 5 },
  },
  {
    model: 'register',
    operationsMax: STALE_READ_OPERATIONS_MAX,
    options: { object: 'register', crashRate: 0.03 },
  },
  {
    model: 'cas-register',
    operationsMax: STALE_READ_OPERATIONS_MAX,
    options: { object: 'register', casShare: 0.3 },
  },
  {
    model: 'cas-register',
    operationsMax: STALE_READ_OPERATIONS_MAX,
    options: { object: 'register', casShare: 0.3, values: 5 },
  },
  {
    model: 'cas-register',
    operationsMax: Infinity,
    options: { object: 'register', casShare: 0.3, values: 5, isCasObserved: true, crashRate: 0.01 },
  },
  { model: 'queue', operationsMax: Infinity, options: { object: 'queue' } },
  { model: 'set', operationsMax: Infinity, options: { object: 'set', readShare: 0.05 } },
  { model: 'mutex', operationsMax: Infinity, options: { object: 'lock' } },
];

async function generateInvalidHistories(
  directory: string,
  count: number,
): Promise<readonly InvalidHistoryCase[]> {
  const cases: InvalidHistoryCase[] = [];
  for (let seed = 0; seed < count; seed++) {
    const shape = GENERATED_HISTORY_SPECS[seed % GENERATED_HISTORY_SPECS.length];
    must(shape !== undefined, 'a shape');
    const { model, operationsMax, options } = shape;
    const operations = [100, 300, 1000][seed % 3] ?? 100;
    const file = path.join(directory, `generated-${seed}.jsonl`);
    const clients = 3 + (seed % 8);
    const text = generateHistory({ ...options, seed, operations, clients, violationAt: 0.4 });
    await writeFile(file, [...text].join(''));
    cases.push({ file, model, operationsMax });
  }
  return cases;
}
