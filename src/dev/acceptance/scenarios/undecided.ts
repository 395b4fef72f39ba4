import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

/** The budget for one history. Process startup and reading are not part of it. */
const CHECK_BUDGET_PER_HISTORY = '3s,256MiB';
const CHECK_SECONDS_MAX = 20;

/**
 * Builds a counter with sixty pending adds of even numbers and a read of an odd sum. A search must
 * try every subset to refute it.
 */
function buildSubsetSumHistory(key: string): readonly object[] {
  const adds = Array.from({ length: 60 }, (_, i) => ({
    type: 'invoke',
    process: i,
    f: 'add',
    key,
    value: 2 * ((i * 7_919_993 + 104_729) % 15_485_863),
  }));
  const read = { process: 1000, f: 'read', key };
  return [
    { type: 'invoke', process: 999, f: 'read', key, value: null },
    { type: 'ok', process: 999, f: 'read', key, value: 0 },
    ...adds,
    { ...read, type: 'invoke', value: null },
    { ...read, type: 'ok', value: 200_000_001 },
  ];
}

/** Builds a counter that loses an acknowledged add. */
function buildLostAddHistory(key: string): readonly object[] {
  const add = { process: 2000, f: 'add', key, value: 5 };
  const read = { process: 2000, f: 'read', key };
  return [
    { ...add, type: 'invoke' },
    { ...add, type: 'ok' },
    { ...read, type: 'invoke', value: null },
    { ...read, type: 'ok', value: 0 },
  ];
}

export const undecided: Scenario = {
  name: 'undecided',
  promise:
    'an intractable history ends as unknown within its budget, and does not mask a violation on another key',
  measures: 'limits',
  async run({ id, log, limit }) {
    await using directory = await createTempDirectory();
    const check = async (name: string, events: readonly object[], flags: readonly string[]) => {
      const file = path.join(directory.path, name);
      const lines = events.map((event, index) => JSON.stringify({ index, time: index, ...event }));
      await writeFile(file, `${lines.join('\n')}\n`);
      const args = ['check', file, '--model', 'counter', '--budget', CHECK_BUDGET_PER_HISTORY];
      return gong([...args, ...flags], { id });
    };
    const hard = await check('hard.jsonl', buildSubsetSumHistory('a'), ['--json']);
    must(hard.code === 2, `exit ${hard.code} for the intractable history: ${hard.stderr}`);
    limit(`seconds with a budget of ${CHECK_BUDGET_PER_HISTORY}`, hard.seconds, {
      max: CHECK_SECONDS_MAX,
    });
    const verdict = JSON.parse(hard.stdout);
    must(verdict.valid === 'unknown', `it is ${verdict.valid}`);
    const [known] = verdict.unknown;
    must(known?.key === 'a', 'the key is named');
    must(known.reason === 'time' || known.reason === 'memory', `reason ${known.reason}`);
    must(typeof known.engine === 'string', 'the engine is named');
    must(known.completions === 2, `${known.completions} completions`);
    must(known.completionsProven === 1, `${known.completionsProven} completions proven`);
    must(known.stoppedAt?.operation.f === 'read', 'the operation that stopped the search is named');
    log(`unknown after ${hard.seconds.toFixed(1)} s: ${JSON.stringify(known)}`);

    const text = await check('hard.jsonl', buildSubsetSumHistory('a'), []);
    must(text.code === 2 && text.stdout.includes('1 of 2'), `it says: ${text.stdout}`);
    log(text.stdout.trimEnd().split('\n').at(-1) ?? '');

    const both = await check(
      'both.jsonl',
      [...buildSubsetSumHistory('a'), ...buildLostAddHistory('b')],
      ['--json'],
    );
    must(both.code === 1, `exit ${both.code} with a violation beside it`);
    const mixed = JSON.parse(both.stdout);
    must(mixed.valid === false && mixed.keys.unknown === 1, `it is ${mixed.valid}`);
    must(
      mixed.failures[0]?.key === 'b' && mixed.unknown[0]?.key === 'a',
      'the result does not list both keys',
    );
    log(`with a violation beside it: exit 1, ${mixed.failures[0].sentence}`);
  },
};
