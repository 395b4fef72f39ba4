import { oneOf } from './flag-values.ts';

/** With this environment variable set to 1, `--defect` adds no flags. `gong nightly` sets it. */
export const DEFECT_ALONE = 'GONG_DEFECT_ALONE';

/**
 * The command line with the flags under which clients see its planted bug written out before the user's own:
 * of two the last one counts. Any other command line stays as it is.
 *
 * @throws UserError (`usage`, GONG-E063) when there is no such bug
 */
export async function withDefectWords(argv: readonly string[]): Promise<readonly string[]> {
  const [verb, ...words] = argv;
  const name = verb === 'run' ? defectIn(words) : undefined;
  if (name === undefined || process.env[DEFECT_ALONE] === '1') return argv;
  // Most command lines need none of them.
  const { DEFECTS } = await import('../../raft/defects/index.ts');
  const { CLIENT_BUGS } = await import('../../targets/client-bugs.ts');
  const { PLANTED_STORES } = await import('../../targets/planted/stores.ts');
  const known = [...DEFECTS.keys(), ...CLIENT_BUGS.keys(), ...PLANTED_STORES.keys()];
  oneOf('--defect', name === '' ? 'without a name' : name, known);
  const store = PLANTED_STORES.get(name);
  const flags = store === undefined ? DEFECTS.get(name)?.seenWith : `--workload ${store.workload}`;
  const seenWith = [...wordsOf(flags ?? ''), '--stop-on-violation'];
  // A command that repeats such a run has them written out.
  if (seenWith.every((word, i) => word === words[i])) return argv;
  // Faults are drawn or named, not both.
  const isScheduled = words.some((word) => /^--schedule(=|$)/.test(word));
  const drawn = isScheduled ? ['--nemesis', 'none'] : [];
  return ['run', ...seenWith, ...drawn, ...words];
}

/** Undefined without `--defect`; empty where its value is missing, so that the user is told of them all. */
function defectIn(words: readonly string[]): string | undefined {
  const at = words.findLastIndex((word) => /^--defect(=|$)/.test(word));
  const [, given] = words[at]?.split('=') ?? [];
  if (at === -1 || given !== undefined) return given;
  const next = words[at + 1] ?? '';
  return next.startsWith('-') ? '' : next;
}

/** As a shell reads them, as far as these flags go: blanks part words, single quotes keep them together. */
function wordsOf(text: string): readonly string[] {
  const words = text.match(/(?:'[^']*'|[^\s'])+/g) ?? [];
  return words.map((word) => word.replaceAll("'", ''));
}
