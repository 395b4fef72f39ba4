import path from 'node:path';
import { HISTORY_CORPUS_DIR } from '../../testing/needs.ts';
import {
  createTempDirectory,
  formatProcessResult,
  gong,
  ROOT,
  runShellScript,
} from '../../acceptance/gong.ts';
import { must, type Scenario, type ScenarioContext } from '../../acceptance/scenario.ts';

const GENERATOR = path.join(HISTORY_CORPUS_DIR, '../cases/isolation/gen-register-txns.py');

/** The generator's arguments, and a level that the generated history satisfies. */
const CASES = [
  [
    '--size 100000 --clients 30 --level old-si --keys 10000 --skew 0.5 --no-sessions',
    'snapshot-isolation',
  ],
  ['--size 1000000 --clients 30 --level si --skew 0.8 --crashed 0.01', 'snapshot-isolation'],
  ['--size 1000000 --clients 30 --level ser --skew 1 --crashed 0.01', 'serializable'],
  ['--size 3000 --clients 20 --order none', 'serializable'],
] as const;

export const registerScale: Scenario = {
  name: 'register-scale',
  promise: 'large and unordered histories of register transactions are decided within the budget',
  needs: ['corpus'],
  async run(context) {
    const { id, log } = context;
    await using directory = await createTempDirectory();
    const file = path.join(directory.path, 'history.jsonl');
    for (const [args, level] of CASES) {
      await generateRegisterTransactions(context, args, file);
      const result = await gong(['check', file, '--isolation', level], { id });
      must(result.code === 0, `${args}: ${formatProcessResult(result)}`);
      log(`${args}: satisfies ${level}, ${result.seconds.toFixed(1)} s`);
    }
  },
};

export async function generateRegisterTransactions(
  { id }: ScenarioContext,
  args: string,
  file: string,
): Promise<void> {
  await runShellScript(`python3 "$GENERATOR" ${args} > "$FILE"`, ROOT, id, {
    GENERATOR,
    FILE: file,
  });
}
