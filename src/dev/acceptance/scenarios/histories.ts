import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { measureProcess, median, writeGeneratedHistory } from '../../benchmarks/checker/measure.ts';
import { parseCheckJsonLine } from '../../testing/check-line-schema.ts';
import { HISTORY_CORPUS_DIR } from '../../testing/needs.ts';
import { GONG_PROGRAM, gong, startProcess, createTempDirectory } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { createTaggedEnv } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

interface CorpusEntry {
  readonly file: string;
  readonly format: string;
  readonly model: string;
  readonly valid: boolean;
  readonly initial?: unknown;
  readonly nil?: string;
  /** The number of operations. It includes a write of `initial`, which the file lacks. */
  readonly ops: number;
  readonly info: number;
  readonly fail: number;
}

/** A history of the corpus, in its original or a converted format. */
interface CorpusHistory extends Pick<CorpusEntry, 'file' | 'format' | 'model'> {
  readonly valid: boolean | 'unknown';
  /** The name of the history in the corpus. */
  readonly source: string;
  /** The flags that are needed to read the file. */
  readonly reading: readonly string[];
}

/** The short form takes every 100th history; the corpus tests convert and check all. */
const SHORT_FORM_SAMPLE_STRIDE = 100;
const FORMATS = ['jsonl', 'edn', 'csv', 'txt'];
const MEMORY_MEBIBYTES_MAX = 4096;
const REGISTER_HISTORY_OPTIONS = { object: 'register', seed: 7, clients: 10, keys: 10 } as const;
/** The required speed of reading EDN, as a share of the speed for JSON Lines. */
const EDN_SPEED_RATIO_MIN = 1 / 3;

export const histories: Scenario = {
  name: 'histories',
  promise:
    'recorded histories keep their verdicts when converted to every format and back; damaged ' +
    'ones are rejected with a reason; EDN is read at a third of the speed of JSON Lines, and ' +
    '1 GB of JSON Lines needs under 4 GiB',
  measures: 'limits',
  async run(context) {
    // The corpus test checks the same verdicts.
    if (!context.isShort) await checkOriginalHistories(context);
    await checkRoundTrips(context);
    await checkDamagedInputs(context);
    if (!context.isShort) await checkLargeInputs(context);
  },
};

async function listHistories({ isShort, has }: ScenarioContext): Promise<readonly CorpusHistory[]> {
  if (!(await has('corpus'))) return [];
  const all: readonly CorpusEntry[] = JSON.parse(
    readFileSync(`${HISTORY_CORPUS_DIR}index.json`, 'utf8'),
  );
  return all
    .filter((_, i) => !isShort || i % SHORT_FORM_SAMPLE_STRIDE === 0)
    .map(({ file, format, model, valid, initial = null, nil, ops, info, fail }) => ({
      source: file,
      file: path.join(HISTORY_CORPUS_DIR, file),
      format,
      model,
      // A history without a completed operation proves nothing.
      valid: initial !== null && ops - info - fail === 1 ? 'unknown' : valid,
      reading: [
        ...(initial === null ? [] : ['--initial', JSON.stringify(initial)]),
        ...(nil === undefined ? [] : ['--nil', nil]),
      ],
    }));
}

async function checkVerdictsUnchanged(
  all: readonly CorpusHistory[],
  { id }: ScenarioContext,
): Promise<void> {
  const groups = Map.groupBy(all, ({ model, reading }) => ['--model', model, ...reading].join(' '));
  for (const [flags, some] of groups) {
    const files = some.map(({ file }) => file);
    const { stdout, stderr } = await gong(['check', ...files, ...flags.split(' '), '--json'], {
      id,
    });
    const lines = stdout.trimEnd().split('\n');
    must(lines.length === files.length, `a file has no verdict\n${stderr}`);
    for (const [i, { source, format, valid }] of some.entries()) {
      const verdict = parseCheckJsonLine(lines[i] ?? '');
      must(
        verdict.valid === valid,
        `${source} as ${format}: ${String(verdict.valid)}, expected ${valid}`,
      );
    }
  }
}

async function checkOriginalHistories(context: ScenarioContext): Promise<void> {
  const all = await listHistories(context);
  await checkVerdictsUnchanged(all, context);
  const formats = [...new Set(all.map(({ format }) => format))].join(', ');
  context.log(`${all.length} histories get their verdicts (${formats})`);
}

/** Converts the histories to each format and back, and checks both results. */
async function checkRoundTrips(context: ScenarioContext): Promise<void> {
  await using directory = await createTempDirectory();
  const all = await listHistories(context);
  const ways = await Promise.all(
    FORMATS.map(async (format) => {
      const there = await convertHistories(all, format, path.join(directory.path, format), context);
      const into = path.join(directory.path, `of-${format}`);
      const back = await convertHistories(there, 'jsonl', into, context);
      return { format, written: [...there, ...back] };
    }),
  );
  let same = 0;
  for (const { format, written } of ways)
    if (format !== 'txt') same += checkBytesUnchanged(written);
  await checkVerdictsUnchanged(
    ways.flatMap(({ written }) => written),
    context,
  );
  context.log(
    `${all.length * FORMATS.length} conversions there and as many back keep the verdict; ` +
      `${same} files are the JSON lines again that they came from, byte for byte`,
  );
}

/**
 * Checks that JSON Lines survive a round trip byte for byte, and returns the number of such files.
 */
function checkBytesUnchanged(written: readonly CorpusHistory[]): number {
  const own = written.filter(
    ({ source, format }) => format === 'jsonl' && source.endsWith('.jsonl'),
  );
  for (const { source, file } of own) {
    const isSame = readFileSync(file).equals(readFileSync(path.join(HISTORY_CORPUS_DIR, source)));
    must(isSame, `${source} differs after the round trip: ${file}`);
  }
  return own.length;
}

/** Converts the histories, in one process for each set of reading flags. */
async function convertHistories(
  all: readonly CorpusHistory[],
  format: string,
  into: string,
  { id }: ScenarioContext,
): Promise<readonly CorpusHistory[]> {
  const written: CorpusHistory[] = [];
  for (const [flags, some] of Map.groupBy(all, ({ reading }) => reading.join(' '))) {
    const files = some.map(({ file }) => file);
    const reading = flags === '' ? [] : flags.split(' ');
    const output = path.join(into, String(written.length), '/');
    const args = ['convert', ...files, ...reading, '--to', format, '--output', output];
    const { code, stdout, stderr } = await gong(args, { id });
    const names = stdout.trimEnd().split('\n');
    must(code === 0 && names.length === files.length, `to ${format}: exit ${code}\n${stderr}`);
    const advice = parseReadingFlags(stderr);
    for (const [i, one] of some.entries()) {
      const file = names[i] ?? '';
      written.push({ ...one, file, format, reading: advice.get(file) ?? [] });
    }
  }
  return written;
}

/** Parses, for each converted file, the flags that `gong convert` recommends for reading it. */
function parseReadingFlags(stderr: string): ReadonlyMap<string, readonly string[]> {
  const advice = new Map<string, readonly string[]>();
  for (const [, file = '', flags = ''] of stderr.matchAll(
    /^(.+?): .*? (--(?:initial|nil|independent|values)\b.*)$/gm,
  )) {
    advice.set(file, [...(advice.get(file) ?? []), ...flags.split(' ')]);
  }
  return advice;
}

async function checkDamagedInputs({ isShort, id, log, limit }: ScenarioContext): Promise<void> {
  const inputs = isShort ? 400 : 200_000;
  const args = ['src/dev/fuzz/histories/main.ts', '--inputs', String(inputs), '--seed', '7'];
  const run = await startProcess(args, { id, exit: 0 }).ended;
  for (const line of run.stdout.trimEnd().split('\n')) log(line);
  const slowest = [...run.stdout.matchAll(/slowest (?:took|after) (\d+) ms/g)].map(([, ms]) =>
    Number(ms),
  );
  limit('milliseconds to read the slowest input', Math.max(...slowest), { max: 1000 });
}

async function checkLargeInputs({ id, log, limit }: ScenarioContext): Promise<void> {
  await using directory = await createTempDirectory();
  const own = path.join(directory.path, 'large.jsonl');
  const edn = path.join(directory.path, 'large.edn');
  writeGeneratedHistory({ ...REGISTER_HISTORY_OPTIONS, operations: 400_000 }, own);
  await gong(['convert', own, '--output', edn], { id, exit: 0 });
  const paces = { own: [] as number[], edn: [] as number[] };
  for (let round = 0; round < 5; round++) {
    for (const [name, file] of [['own', own] as const, ['edn', edn] as const]) {
      const { stdout } = await gong(['check', file, '--json'], { id });
      const { valid, readNs } = JSON.parse(stdout);
      must(valid === true, `${file} is judged ${valid}`);
      paces[name].push((1000 * statSync(file).size) / readNs);
    }
  }
  const share = median(paces.edn) / median(paces.own);
  log(
    `EDN is read at ${median(paces.edn).toFixed(0)} MB/s, JSON lines at ${median(paces.own).toFixed(0)}: ` +
      `${share.toFixed(2)} of it`,
  );
  limit('speed of EDN relative to JSON Lines', share, { min: EDN_SPEED_RATIO_MIN });
  writeGeneratedHistory({ ...REGISTER_HISTORY_OPTIONS, operations: 5_200_000 }, own);
  const { size } = statSync(own);
  must(size > 1e9, `only ${size} bytes`);
  const run = await measureProcess(
    process.execPath,
    [GONG_PROGRAM, 'check', own],
    600_000,
    createTaggedEnv(id),
  );
  requireExit(run.code, 0, `exit ${run.code}`);
  must(run.mebibytes < MEMORY_MEBIBYTES_MAX, `${run.mebibytes} MiB`);
  log(
    `${(size / 1e9).toFixed(2)} GB of JSON lines: judged in ${run.seconds.toFixed(0)} s and ` +
      `${run.mebibytes.toFixed(0)} MiB`,
  );
}
