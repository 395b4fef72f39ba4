import { requireOneOf, splitArgs } from './flag-values.ts';

/** With this environment variable set to 1, `--defect` adds no flags. `gong nightly` sets it. */
export const SKIP_DEFECT_ARGS_ENV_VAR = 'GONG_DEFECT_ALONE';

/**
 * Inserts the flags that expose the bug of `gong run --defect` before the user's flags, so that the
 * user's flags take precedence. Returns any other command line unchanged.
 *
 * @throws UserError (`usage`, GONG-E063) if the defect is unknown
 */
export async function addDefectArgs(argv: readonly string[]): Promise<readonly string[]> {
  const [command, ...args] = argv;
  const name = command === 'run' ? findDefectName(args) : undefined;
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
  const isScheduled = args.some((arg) => /^--schedule(=|$)/.test(arg));
  const drawn = isScheduled ? ['--nemesis', 'none'] : [];
  return ['run', ...seenWith, ...drawn, ...args];
}

/** Returns the value of `--defect`, or '' if the value is missing, so that the error lists all. */
function findDefectName(args: readonly string[]): string | undefined {
  const at = args.findLastIndex((arg) => /^--defect(=|$)/.test(arg));
  const [, given] = args[at]?.split('=') ?? [];
  if (at === -1 || given !== undefined) return given;
  const next = args[at + 1] ?? '';
  return next.startsWith('-') ? '' : next;
}
