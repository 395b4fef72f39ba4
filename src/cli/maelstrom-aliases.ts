/** Translates the flags of `maelstrom test`, so that its command lines work unchanged. */
import { existsSync, readFileSync } from 'node:fs';
import { usageError } from '../lib/failure-message.ts';
import { flagOfOption, parseStoredArgs } from '../lib/options/command-line.ts';
import { OPTION_NAMES, OPTION_SPECS } from '../lib/options/values.ts';
import { errorMessage, shellQuote } from '../lib/text.ts';
import { withUnit } from '../plan/flags/flag-values.ts';

const NUMBER_PATTERN = /^\d+(?:\.\d+)?$/;
const COMMANDS_WITH_ALIASES = ['run', 'test', 'hunt', 'compare', 'sweep'];
const IGNORED_SWITCHES = [
  '--log-net-send',
  '--log-net-recv',
  '--logging-json',
  '--leave-db-running',
  '--no-ssh',
  '--strict-host-key-checking',
];
const VALUED_FLAGS: ReadonlySet<string> = new Set(
  OPTION_NAMES.filter((name) => OPTION_SPECS[name].value).map((name) => flagOfOption(name)),
);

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
  // In Maelstrom, the number of nodes overrides their names.
  [
    '--nodes',
    (value, { args }) =>
      /[a-z]/i.test(value) && hasFlag(args, '--node-count') ? [] : ['--nodes', value],
  ],
  ['--node', translateNodeName],
  ['-n', translateNodeName],
  ['--nodes-file', translateNodesFile],
  [
    '--rate',
    (value) => [
      '--rate',
      /^[\d.]+(?:e\d+)?$/i.test(value) && Number(value) >= 0 ? String(Number(value)) : value,
    ],
  ],
  // Maelstrom inherits these options from Jepsen, and uses no SSH.
  ...['--username', '--password', '--ssh-private-key'].map((flag): [string, Alias] => [
    flag,
    () => [],
  ]),
  ['--test-count', (value) => (value === '1' ? [] : ['--until-failure', value])],
  [
    '--time-limit',
    (value, { command }) => [command === 'hunt' ? '--budget' : '--duration', withUnit(value, 's')],
  ],
  ['--consistency-models', translateConsistencyModels],
  ['--availability', translateAvailability],
  ['--key-count', translateSetting('keys')],
  ['--max-txn-length', translateSetting('length', 'finalLength')],
  ['--max-writes-per-key', translateSetting('keyWrites')],
]);

/**
 * Replaces Maelstrom's flags by Gong's, and `gong test` by `gong run`.
 *
 * @throws UserError (`usage`): GONG-E062, or GONG-E614 for `gong test` without `--bin`
 */
export async function translateMaelstromFlags(
  argv: readonly string[],
  warn: (text: string) => void = () => {},
): Promise<readonly string[]> {
  const [command = '', ...args] = argv;
  if (!COMMANDS_WITH_ALIASES.includes(command)) return argv;
  const hasBin = hasFlag(args, '--bin');
  // The other commands have operands or flags of their own.
  const hasOperands = hasBin && ['run', 'test'].includes(command);
  const translated: string[] = [];
  const ofNodes: string[] = [];
  for (let i = 0; i < args.length; i++) {
    const arg = args[i] ?? '';
    if (arg === '--' && (hasOperands || (hasBin && command === 'hunt'))) {
      ofNodes.push(...args.slice(i + 1));
      break;
    }
    const [, flag = arg, attached] = /^(--[^=]+)=(.*)$/s.exec(arg) ?? [];
    const [alias, value] = [ALIASES.get(flag), attached ?? args[i + 1]];
    if (alias !== undefined && value !== undefined) {
      translated.push(...(await alias(value, { command, args })));
      if (attached === undefined) i++;
    } else if (VALUED_FLAGS.has(flag) && value !== undefined) {
      const isSplit = attached === undefined || flag === '--bin';
      translated.push(...(isSplit ? [flag, value] : [arg]));
      if (attached === undefined) i++;
    } else if (hasOperands && !arg.startsWith('-')) {
      const why = /^\p{Dash}/u.test(arg) ? 'starts with a dash that is no hyphen' : 'is no option';
      warn(`warning: ${arg} ${why}, so it is passed to the nodes\n`);
      ofNodes.push(arg);
    } else if (!IGNORED_SWITCHES.includes(arg)) translated.push(arg);
  }
  const bin = translated.lastIndexOf('--bin') + 1;
  if (ofNodes.length > 0) translated[bin] = appendArguments(translated[bin] ?? '', ofNodes);
  if (command !== 'test' || args.length === 0 || args.includes('-h') || args.includes('--help'))
    return [command, ...translated];
  const { addTestDefaults } = await import('./maelstrom-test.ts');
  return ['run', ...addTestDefaults(translated, warn)];
}

function hasFlag(args: readonly string[], flag: string): boolean {
  return args.some((arg) => arg === flag || arg.startsWith(`${flag}=`));
}

/** With arguments, a file becomes the first word of a shell command. */
function appendArguments(bin: string, args: readonly string[]): string {
  const program = existsSync(bin) ? shellQuote(bin.includes('/') ? bin : `./${bin}`) : bin;
  return [program, ...args.map(shellQuote)].join(' ');
}

/** Each use of the flag adds a node. */
function translateNodeName(_: string, { args }: AliasContext): readonly string[] {
  const names = args.flatMap((arg, i) =>
    ['-n', '--node'].includes(arg) ? (args[i + 1] ?? []) : (/^--node=(.*)/s.exec(arg)?.[1] ?? []),
  );
  return hasFlag(args, '--node-count') ? [] : ['--nodes', names.join()];
}

function translateNodesFile(file: string, { args }: AliasContext): readonly string[] {
  if (hasFlag(args, '--node-count')) return [];
  try {
    return ['--nodes', readFileSync(file, 'utf8').trim().split(/\s+/).join()];
  } catch (error) {
    throw invalidAliasError('--nodes-file', file, errorMessage(error), 'nodes.txt');
  }
}

/** Returns the workload of `--bin`; undefined if the arguments name no such workload. */
async function findWorkload(args: readonly string[]) {
  const { findMaelstromWorkload } = await import('../plan/flags/maelstrom-flags.ts');
  const { workload, bin } = parseStoredArgs(
    args.map((arg) => (arg === '-w' ? '--workload' : arg)),
  ).options;
  const isDefault =
    bin !== undefined && !hasFlag(args, '--consistency-models') && !hasFlag(args, '--isolation');
  return findMaelstromWorkload(workload ?? (isDefault ? 'lin-kv' : undefined));
}

/** Maelstrom ignores the flag in a workload that lacks the setting. */
function translateSetting(name: string, ...further: readonly string[]): Alias {
  return async (value, { args }) => {
    const workload = await findWorkload(args);
    const has = (one: string): boolean =>
      workload?.settings?.some((its) => its.name === one) === true;
    const names = workload === undefined ? [name] : [name, ...further].filter(has);
    return names.flatMap((one) => ['--set', `workload.${one}=${value}`]);
  };
}

function invalidAliasError(flag: string, value: string, why: string, example: string): Error {
  const what = `invalid value: ${flag} ${value}`;
  return usageError({ code: 'GONG-E062', what, why, fix: `for example ${flag} ${example}` });
}

async function translateConsistencyModels(
  value: string,
  { args }: AliasContext,
): Promise<readonly string[]> {
  const workload = await findWorkload(args);
  // The other workloads have one model.
  const { needsOf } = await import('../analysis/checks/table.ts');
  if (workload !== undefined && needsOf(workload).hasLevels !== true) return [];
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
