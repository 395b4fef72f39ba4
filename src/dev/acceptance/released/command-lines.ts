import { readFileSync } from 'node:fs';
import path from 'node:path';

/** `commands.txt` came with the release. `more-commands.txt` covers the remaining `--json` documents. */
const COMMAND_LIST_FILES = ['programs/commands.txt', 'more-commands.txt'];

/** Commands that draw a seed when they start a cluster or print its plan. */
const COMMANDS_USING_SEED = new Set(['run', 'bench', 'compare', 'sweep', 'stale', 'hunt']);
const LIVE_CLUSTER_COMMANDS = new Set(['run', 'test', 'bench', 'nightly']);

export interface KitCommandCase {
  /** The line without its exit code: the key of its recorded outputs. */
  readonly text: string;
  readonly exit: number;
  /** `DIR` stands for a copy of the kit, and `OUT` for an empty directory. */
  readonly args: readonly string[];
  /** `live` starts a cluster, `plan` is a dry run, `stored` reads files of the kit. */
  readonly type: 'live' | 'plan' | 'stored' | 'other';
}

/**
 * Reads a kit's command lines: an exit code, then the arguments of `gong`, quoted if they contain
 * spaces.
 */
export function readCommandLines(kit: string): readonly KitCommandCase[] {
  return COMMAND_LIST_FILES.flatMap((file) =>
    readFileSync(path.join(kit, file), 'utf8').split('\n'),
  )
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map(parseLine);
}

function parseLine(line: string): KitCommandCase {
  const [code = '', ...args] = Array.from(
    line.matchAll(/"([^"]*)"|\S+/g),
    ([word, quoted]) => quoted ?? word,
  );
  const type = classifyCommand(args);
  // A fixed seed gives the same fault plan and the same operations every time.
  const drawsSeed =
    (type === 'live' || type === 'plan') &&
    COMMANDS_USING_SEED.has(args[0] ?? '') &&
    !args.includes('--seed') &&
    !args.includes('--schedule');
  const seed = drawsSeed ? ['--seed', '7'] : [];
  const exit = Number(code);
  const timed = exit === 1 ? extendUntilViolation(args) : args;
  return { text: line.slice(code.length + 1), exit, args: [...timed, ...seed], type };
}

/**
 * Concurrent writes can hide a flaw for a thousand operations, which is all that a busy machine
 * completes in the recorded duration. A run with faults keeps its duration, which shapes its plan.
 */
function extendUntilViolation(args: readonly string[]): readonly string[] {
  const hasFaults = args.includes('--nemesis') || args.includes('--schedule');
  if (hasFaults || !args.includes('--stop-on-violation')) return args;
  return args.map((arg, i) => (args[i - 1] === '--duration' ? '2m' : arg));
}

function classifyCommand(args: readonly string[]): KitCommandCase['type'] {
  if (args.includes('--dry-run')) return 'plan';
  if (LIVE_CLUSTER_COMMANDS.has(args[0] ?? '')) return 'live';
  return args.some((arg) => arg.startsWith('DIR/')) ? 'stored' : 'other';
}

/** Whether the line injects storage faults, by name or from the replay file of a hunt. */
export function needsSystemCallFilter({ type, args }: KitCommandCase, kit: string): boolean {
  if (type !== 'live') return false;
  const valueOf = (flag: string): string | undefined =>
    args.includes(flag) ? args[args.indexOf(flag) + 1] : undefined;
  const schedule = valueOf('--schedule')?.replace(/^DIR\b/, kit);
  const faults = schedule?.endsWith('.json')
    ? readFileSync(schedule, 'utf8')
    : valueOf('--nemesis');
  return /\b(power|crash-point|disk)\b/.test(faults ?? '');
}

/**
 * Finds the earlier lines that fill a directory which this line uses. For example, a nightly run
 * continues the log that `gong merge` wrote.
 */
export function findPrerequisiteCommands(
  line: KitCommandCase,
  all: readonly KitCommandCase[],
): readonly KitCommandCase[] {
  const directories = line.args.filter((arg) => arg.startsWith('OUT/'));
  return all
    .slice(0, all.indexOf(line))
    .filter(({ type, args }) => type === 'stored' && args.some((arg) => directories.includes(arg)));
}
