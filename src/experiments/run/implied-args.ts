import { splitArgs } from '../../lib/text.ts';
import { requireOneOf } from './flag-values.ts';
import { translateMaelstromFlags } from './maelstrom-aliases.ts';

/** With this environment variable set to 1, `--defect` adds no flags. Child runs have it. */
export const SKIP_DEFECT_ARGS_ENV_VAR = 'GONG_DEFECT_ALONE';

const COMMANDS_WITH_RUN_OPTIONS = ['run', 'hunt', 'compare', 'sweep'];

/**
 * Returns the command line with Gong's own flags instead of Maelstrom's, and with the implied flags.
 *
 * @throws UserError (`usage`): GONG-E063 for an unknown defect, GONG-E062 or GONG-E122 for invalid options
 */
export async function addImpliedArgs(argv: readonly string[]): Promise<readonly string[]> {
  if (!COMMANDS_WITH_RUN_OPTIONS.includes(argv[0] ?? '')) return argv;
  const all = await insertReplayOrDefectArgs(argv);
  return translateMaelstromFlags(all, (flag) => findFlagValue(all, flag));
}

/** The inserted flags precede the user's flags of `gong run`, which thus take precedence. */
async function insertReplayOrDefectArgs(argv: readonly string[]): Promise<readonly string[]> {
  const [command, ...args] = argv;
  if (command !== 'run') return argv;
  const schedule = findFlagValue(args, '--schedule');
  if (schedule !== undefined) {
    const { readReplayFile, replayOptionsToArgs } = await import('./replay-file.ts');
    const options = readReplayFile(schedule)?.options;
    const given = (flag: string): string | undefined => findFlagValue(args, flag);
    if (options !== undefined) return ['run', ...replayOptionsToArgs(options, given), ...args];
  }
  const name = findFlagValue(args, '--defect');
  if (name === undefined || process.env[SKIP_DEFECT_ARGS_ENV_VAR] === '1') return argv;
  // The defect lists are loaded on demand, because most command lines do not need them.
  const { DEFECTS } = await import('../../raft/defects/index.ts');
  const { CLIENT_BUGS } = await import('../../targets/client-bugs.ts');
  const { PLANTED_STORES } = await import('../../targets/planted/stores.ts');
  const known = [...DEFECTS.keys(), ...CLIENT_BUGS.keys(), ...PLANTED_STORES.keys()];
  requireOneOf('--defect', name === '' ? '(no name)' : name, known);
  const store = PLANTED_STORES.get(name);
  const flags = store === undefined ? DEFECTS.get(name)?.seenWith : `--workload ${store.workload}`;
  const seenWith = [...splitArgs(flags ?? ''), '--stop-on-violation'];
  // The command that reproduces such a run already contains these flags.
  if (seenWith.every((arg, i) => arg === args[i])) return argv;
  // --schedule cannot be combined with --nemesis.
  const drawn = schedule === undefined ? [] : ['--nemesis', 'none'];
  return ['run', ...seenWith, ...drawn, ...args];
}

/** Returns the last value of a flag, or '' if the value is missing. */
function findFlagValue(args: readonly string[], flag: string): string | undefined {
  const at = args.findLastIndex((arg) => arg === flag || arg.startsWith(`${flag}=`));
  const given = /=(.*)/s.exec(args[at] ?? '')?.[1];
  if (at === -1 || given !== undefined) return given;
  const next = args[at + 1] ?? '';
  return next.startsWith('-') ? '' : next;
}
