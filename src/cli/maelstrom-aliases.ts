/** Translates the flags of `maelstrom test`, so that its command lines work unchanged. */
import { MILLISECOND, parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';

const NUMBER_PATTERN = /^\d+(?:\.\d+)?$/;
const IGNORED_SWITCHES = ['--log-net-send', '--log-net-recv'];

interface AliasContext {
  readonly command: string;
  readonly workload: string | undefined;
  readonly hasBin: boolean;
}

type Alias = (
  value: string,
  context: AliasContext,
) => Promise<readonly string[]> | readonly string[];

function withUnit(value: string, unit: string): string {
  return NUMBER_PATTERN.test(value) ? `${value}${unit}` : value;
}

/** A number without a unit stays an error for other stores. */
function addUnitWithBin(flag: string, unit: string): [string, Alias] {
  return [flag, (value, { hasBin }) => [flag, hasBin ? withUnit(value, unit) : value]];
}

const ALIASES: ReadonlyMap<string, Alias> = new Map<string, Alias>([
  ['-w', (value) => ['--workload', value]],
  ['--node-count', (value) => ['--nodes', value]],
  [
    '--time-limit',
    (value, { command }) => [command === 'hunt' ? '--budget' : '--duration', withUnit(value, 's')],
  ],
  addUnitWithBin('--rate', '/s'),
  addUnitWithBin('--nemesis-interval', 's'),
  ['--consistency-models', translateConsistencyModels],
  ['--availability', translateAvailability],
  ['--key-count', (value) => ['--set', `workload.keys=${value}`]],
  ['--max-txn-length', (value) => ['--set', `workload.length=${value}`]],
  ['--max-writes-per-key', (value) => ['--set', `workload.keyWrites=${value}`]],
  // Only the workload broadcast has a topology.
  ['--topology', () => []],
]);

/**
 * Replaces Maelstrom's flags by Gong's, and adds Maelstrom's timeout for `--bin`.
 *
 * @param given - returns the value of a flag on the command line
 * @throws UserError (`usage`, GONG-E062)
 */
export async function translateMaelstromFlags(
  [command = '', ...args]: readonly string[],
  given: (flag: string) => string | undefined,
): Promise<readonly string[]> {
  const workload = given('--workload') ?? given('-w');
  const context = { command, workload, hasBin: given('--bin') !== undefined };
  const translated = [command];
  for (let i = 0; i < args.length; i++) {
    const arg = args[i] ?? '';
    const [, flag = arg, attached] = /^(--[^=]+)=(.*)$/s.exec(arg) ?? [];
    const [alias, value] = [ALIASES.get(flag), attached ?? args[i + 1]];
    const words = value === undefined ? undefined : await alias?.(value, context);
    if (words === undefined || (words[0] === flag && words[1] === value)) {
      if (!IGNORED_SWITCHES.includes(arg)) translated.push(arg);
      continue;
    }
    translated.push(...words);
    if (attached === undefined) i++;
  }
  if (!context.hasBin || given('--operation-timeout') !== undefined) return translated;
  const latencyMs = (parseDuration(withUnit(given('--latency') ?? '0', 'ms')) ?? 0) / MILLISECOND;
  const isLinKv =
    workload === undefined ? !translated.includes('--isolation') : workload === 'lin-kv';
  const timeoutMs = Math.max(isLinKv ? 1000 : 5000, 10 * latencyMs);
  return [...translated, '--operation-timeout', `${Math.ceil(timeoutMs)}ms`];
}

function invalidAliasError(flag: string, value: string, why: string, example: string): Error {
  const what = `invalid value: ${flag} ${value}`;
  return usageError({ code: 'GONG-E062', what, why, fix: `for example ${flag} ${example}` });
}

async function translateConsistencyModels(
  value: string,
  { workload }: AliasContext,
): Promise<readonly string[]> {
  // The other workloads have one model.
  if (workload !== undefined && ['lin-kv', 'unique-ids', 'echo'].includes(workload)) return [];
  const names = value.split(',').map((name) => name.trim());
  if (names.length === 1) return ['--isolation', value];
  const { parseLevel } = await import('../../../checker/startup.ts');
  const { includesIsolation } = await import('../../../checker/index.ts');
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
