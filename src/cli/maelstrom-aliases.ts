/** Translates the flags of `maelstrom test`, so that its command lines work unchanged. */
import { usageError } from '../lib/failure-message.ts';
import { parseStoredArgs } from '../lib/options/command-line.ts';
import { withUnit } from '../experiments/run/flag-values.ts';

const NUMBER_PATTERN = /^\d+(?:\.\d+)?$/;
const COMMANDS_WITH_ALIASES = ['run', 'hunt', 'compare', 'sweep'];
const IGNORED_SWITCHES = ['--log-net-send', '--log-net-recv'];

interface AliasContext {
  readonly command: string;
  readonly args: readonly string[];
}

type Alias = (
  value: string,
  context: AliasContext,
) => Promise<readonly string[]> | readonly string[];

const ALIASES: ReadonlyMap<string, Alias> = new Map<string, Alias>([
  ['-w', (value) => ['--workload', value]],
  ['--node-count', (value) => ['--nodes', value]],
  [
    '--time-limit',
    (value, { command }) => [command === 'hunt' ? '--budget' : '--duration', withUnit(value, 's')],
  ],
  ['--consistency-models', translateConsistencyModels],
  ['--availability', translateAvailability],
  ['--key-count', (value) => ['--set', `workload.keys=${value}`]],
  ['--max-txn-length', (value) => ['--set', `workload.length=${value}`]],
  ['--max-writes-per-key', (value) => ['--set', `workload.keyWrites=${value}`]],
  // Only the workload broadcast has a topology.
  ['--topology', () => []],
]);

/**
 * Replaces Maelstrom's flags by Gong's.
 *
 * @throws UserError (`usage`, GONG-E062)
 */
export async function translateMaelstromFlags(argv: readonly string[]): Promise<readonly string[]> {
  const [command = '', ...args] = argv;
  if (!COMMANDS_WITH_ALIASES.includes(command)) return argv;
  const translated = [command];
  for (let i = 0; i < args.length; i++) {
    const arg = args[i] ?? '';
    const [, flag = arg, attached] = /^(--[^=]+)=(.*)$/s.exec(arg) ?? [];
    const [alias, value] = [ALIASES.get(flag), attached ?? args[i + 1]];
    const words = value === undefined ? undefined : await alias?.(value, { command, args });
    if (words === undefined) {
      if (!IGNORED_SWITCHES.includes(arg)) translated.push(arg);
      continue;
    }
    translated.push(...words);
    if (attached === undefined) i++;
  }
  return translated;
}

function invalidAliasError(flag: string, value: string, why: string, example: string): Error {
  const what = `invalid value: ${flag} ${value}`;
  return usageError({ code: 'GONG-E062', what, why, fix: `for example ${flag} ${example}` });
}

async function translateConsistencyModels(
  value: string,
  { args }: AliasContext,
): Promise<readonly string[]> {
  const { workload } = parseStoredArgs(
    args.map((arg) => (arg === '-w' ? '--workload' : arg)),
  ).options;
  // The other workloads have one model.
  if (workload !== undefined && ['lin-kv', 'unique-ids', 'echo'].includes(workload)) return [];
  const names = value.split(',').map((name) => name.trim());
  if (names.length === 1) return ['--isolation', value];
  const { parseLevel } = await import('../../checker/startup.ts');
  const { includesIsolation } = await import('../../checker/index.ts');
  const levels = names.map(parseLevel);
  const strongest = levels.find((one) =>
    levels.every((other) => one && other && includesIsolation(one, other)),
  );
  if (strongest !== undefined) return ['--isolation', strongest];
  const why = 'a run checks one isolation level, which must include all the listed ones';
  throw invalidAliasError('--consistency-models', value, why, 'serializable');
}

function translateAvailability(value: string): readonly string[] {
  const share = value === 'total' ? 1 : NUMBER_PATTERN.test(value) ? Number(value) : NaN;
  if (share === 0) return [];
  if (share <= 1) return ['--threshold', `ok >= ${Number((100 * share).toFixed(6))}%`];
  throw invalidAliasError(
    '--availability',
    value,
    'the flag takes total, or a share from 0 to 1',
    '0.99',
  );
}
