import { readFileSync } from 'node:fs';
import path from 'node:path';
import { measureProcess } from '../../benchmarks/checker/measure.ts';
import { HISTORY_CORPUS_DIR, isDependencyPresent } from '../../testing/needs.ts';
import { GONG_PROGRAM, gong } from '../gong.ts';
import { createTaggedEnv } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

interface CorpusEntry {
  readonly file: string;
  readonly format: string;
  readonly model: string;
  readonly valid: boolean;
}

/** The limit for all histories together, on two cores. */
const CORPUS_CHECK_SECONDS_MAX = 60;
const MEMORY_MEBIBYTES_MAX = 1024;

export const corpus: Scenario = {
  name: 'corpus',
  promise: 'every JSONL history of the corpus gets its known verdict, with verified evidence',
  nightlyOnly: 'the corpus tests check the same verdicts and counterexamples',
  async run({ id, log }) {
    if (!(await isDependencyPresent('corpus', log))) return;
    const index: readonly CorpusEntry[] = JSON.parse(
      readFileSync(path.join(HISTORY_CORPUS_DIR, 'index.json'), 'utf8'),
    );
    const histories = index
      .filter(({ format }) => format === 'jsonl')
      .map((one) => ({ ...one, file: path.join(HISTORY_CORPUS_DIR, one.file) }));
    await checkWithInferredModels(histories, id, log);
    const byModel = Map.groupBy(histories, ({ model, valid }) => `${model} ${String(valid)}`);
    for (const some of byModel.values()) await checkWithModel(some, id, log);
  },
};

/** Checks all histories in one process, which must infer the model of each. */
async function checkWithInferredModels(
  histories: readonly CorpusEntry[],
  id: string,
  log: (line: string) => void,
): Promise<void> {
  const files = histories.map(({ file }) => file);
  const args = [GONG_PROGRAM, 'check', ...files, '--json', '--verify'];
  const run = await measureProcess(
    process.execPath,
    args,
    2 * CORPUS_CHECK_SECONDS_MAX * 1000,
    createTaggedEnv(id),
  );
  const verdicts = parseVerdictLines(run.stdout);
  must(verdicts.length === files.length, 'a file has no verdict');
  for (const [i, { file, valid }] of histories.entries()) {
    must(verdicts[i]?.file === file, `line ${i + 1} is of ${verdicts[i]?.file}`);
    must(verdicts[i]?.valid === valid, `${file}: ${verdicts[i]?.valid}, expected ${valid}`);
  }
  must(run.code === 1, `exit ${run.code}`);
  must(run.seconds < CORPUS_CHECK_SECONDS_MAX, `${run.seconds} s`);
  must(run.mebibytes < MEMORY_MEBIBYTES_MAX, `${run.mebibytes} MiB`);
  log(
    `${files.length} histories at once, models guessed: all right, in ` +
      `${run.seconds.toFixed(1)} s and ${run.mebibytes.toFixed(0)} MiB`,
  );
}

async function checkWithModel(
  histories: readonly CorpusEntry[],
  id: string,
  log: (line: string) => void,
): Promise<void> {
  const [first] = histories;
  must(first !== undefined, 'a group has histories');
  const { model, valid } = first;
  const files = histories.map(({ file }) => file);
  const ended = await gong(['check', ...files, '--model', model, '--json'], { id });
  const verdicts = parseVerdictLines(ended.stdout);
  for (const verdict of verdicts) {
    must(verdict.valid === valid, `${verdict.file}: ${verdict.valid}, expected ${valid}`);
    must(verdict.witnessesVerified === verdict.keys.valid, `${verdict.file}: not verified`);
    for (const { couldNotPlace, counterexample } of verdict.failures) {
      must(Number.isInteger(couldNotPlace?.id), `${verdict.file}: no operation is named`);
      must(counterexample?.isMinimal === true, `${verdict.file}: no minimal counterexample`);
    }
  }
  must(verdicts.length === files.length, 'a file has no verdict');
  must(ended.code === (valid ? 0 : 1), `exit ${ended.code}`);
  log(`${model}, ${valid ? 'valid' : 'invalid'}: ${files.length} of ${files.length}`);
}

interface CheckVerdictJson {
  readonly file: string;
  readonly valid: boolean | 'unknown' | null;
  readonly witnessesVerified: number;
  readonly keys: { readonly valid: number };
  readonly failures: readonly {
    readonly couldNotPlace?: { readonly id: number };
    readonly counterexample: { readonly isMinimal: boolean } | null;
  }[];
}

function parseVerdictLines(stdout: string): readonly CheckVerdictJson[] {
  const lines = stdout.trimEnd().split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}
