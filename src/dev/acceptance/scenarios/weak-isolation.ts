import { readdirSync } from 'node:fs';
import path from 'node:path';
import { OPTIONAL_LEVELS } from '../../../../checker/transactions/levels.ts';
import { compareWeakLevelsWithBruteForce } from '../../../../checker/transactions/testing/cross-check.ts';
import { STORED_OBJECT_TYPES } from '../../../../checker/transactions/testing/small-history.ts';
import { writeGeneratedHistory } from '../../benchmarks/checker/measure.ts';
import { HISTORY_CORPUS_DIR } from '../../testing/needs.ts';
import { createTempDirectory, formatProcessResult, gong } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { generateRegisterTransactions } from '../../benchmarks/limits/register-scale.ts';

/** A file name in AWDIT's tests starts with the strongest of these levels that the history satisfies. */
const LEVEL_BY_AWDIT_NAME = [
  ['read-committed', 'strong-session-monotonic-atomic-view'],
  ['read-atomic', 'read-atomic'],
  ['causal', 'causal'],
] as const;
const AWDIT_HISTORY_COUNT = 22;
const SLOWDOWN_VS_SERIALIZABLE_MAX = 2;

/** The short form checks only AWDIT's histories. Unit tests contain the short brute-force check. */
export const weakIsolation: Scenario = {
  name: 'weak-isolation',
  promise: 'the weak isolation levels agree with AWDIT and with brute force, and scale',
  measures: 'limits',
  async run(context) {
    const hasCorpus = await context.has('corpus');
    if (hasCorpus) await checkAwditHistories(context);
    if (context.isShort) return;
    for (const objects of STORED_OBJECT_TYPES) {
      compareWeakLevelsWithBruteForce(objects, 20_000);
      context.log(`${objects}: 20000 small histories agree with brute force`);
    }
    await using directory = await createTempDirectory();
    const file = path.join(directory.path, 'history.jsonl');
    writeGeneratedHistory({ object: 'transactions', seed: 1, operations: 1e6, clients: 30 }, file);
    await compareWithSerializable(context, 'lists', file);
    if (!hasCorpus) return;
    await generateRegisterTransactions(context, '--size 1000000 --clients 30', file);
    await compareWithSerializable(context, 'registers', file);
  },
};

async function checkAwditHistories({ id, log }: ScenarioContext): Promise<void> {
  const directory = path.join(HISTORY_CORPUS_DIR, '../isolation-corpus/awdit');
  const names = readdirSync(directory).filter((name) => name.endsWith('.edn.gz'));
  must(names.length === AWDIT_HISTORY_COUNT, `${directory} has ${names.length} histories`);
  const args = ['check', ...names, '--isolation', 'causal', '--json'];
  const lines = (await gong(args, { id, cwd: directory })).stdout.trimEnd().split('\n');
  for (const [i, name] of names.entries()) {
    const { levels } = JSON.parse(lines[i] ?? '{}') as { levels?: Record<string, unknown> };
    const strongest = LEVEL_BY_AWDIT_NAME.findIndex(([prefix]) => name.startsWith(`${prefix}_`));
    must(
      LEVEL_BY_AWDIT_NAME.every(([, level], at) => levels?.[level] === at <= strongest),
      `${name}: ${lines[i]}`,
    );
  }
  log(`${names.length} histories of AWDIT satisfy the level in their name and violate the next`);
}

async function compareWithSerializable(
  { id, log, limit }: ScenarioContext,
  name: string,
  file: string,
): Promise<void> {
  const measureSeconds = async (level: string): Promise<number> => {
    const result = await gong(['check', file, '--isolation', level], { id });
    requireExit(result.code, 0, formatProcessResult(result));
    return result.seconds;
  };
  const reference = await measureSeconds('serializable');
  log(`${name}: 1 M transactions take ${reference.toFixed(1)} s at serializable`);
  for (const level of OPTIONAL_LEVELS) {
    const ratio = (await measureSeconds(level)) / reference;
    limit(`${name}: time at ${level} relative to serializable`, ratio, {
      max: SLOWDOWN_VS_SERIALIZABLE_MAX,
    });
  }
}
