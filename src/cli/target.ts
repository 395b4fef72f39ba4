import { type Program, programOf, PROGRAMS, versionsOf } from '../targets/install/catalog.ts';
import { fetchProgram } from '../targets/install/fetch.ts';
import { findProgram } from '../targets/install/find.ts';
import { formatTable } from '../report/text/table.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { onSignals } from '../lib/processes/signals.ts';
import { TARGETS } from '../targets/index.ts';

/** What `gong target --json` prints. */
export interface TargetsJson {
  readonly schema: 1;
  readonly targets: readonly {
    readonly name: string;
    readonly readModes: readonly string[];
    /** The program that its nodes run. Null when this machine does not have it, or it comes with Gong. */
    readonly program: string | null;
    /** True when `gong target fetch` can get it. */
    readonly canBeFetched: boolean;
    /** What `--from` and `--to` may name: these versions, or any commit of Gong. */
    readonly versions: readonly string[] | 'commits';
  }[];
}

/** `gong target`: the systems that Gong can test. */
export function targetListVerb(flags: { readonly json?: boolean }): ExitCode {
  const json = targetsAsJson();
  process.stdout.write(flags.json === true ? `${JSON.stringify(json)}\n` : targetsText(json));
  return EXIT.pass;
}

/**
 * `gong target fetch`: gets the programs of systems beforehand.
 *
 * @throws UserError GONG-E400 when packages cannot be had, GONG-E401 for a name that nothing can be fetched for
 */
export async function targetFetchVerb(
  names: readonly string[],
  flags: { readonly dryRun?: boolean } = {},
): Promise<ExitCode> {
  const programs = names.map((name) => {
    const [target = '', version] = name.split('@');
    const program = programOf(target, version);
    if (program !== undefined) return program;
    throw usageError({
      code: 'GONG-E401',
      what: `nothing can be fetched for ${name}`,
      why: PROGRAMS.has(target)
        ? `packages of ${target} are known for ${versionsOf(target).join(' and ')}`
        : `packages are known for ${[...PROGRAMS.keys()].join(', ')}`,
      fix: 'gong target lists all systems, and which of them need a program',
    });
  });
  if (flags.dryRun === true) {
    for (const program of programs) process.stdout.write(`${planOf(program)}\n`);
    return EXIT.pass;
  }
  using signals = onSignals('nothing further is fetched');
  const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);
  try {
    for (const program of programs) {
      const file = await fetchProgram(program, { signal: signals.signal, onProgress });
      process.stdout.write(`${program.target}: ${file}\n`);
    }
  } catch (error) {
    if (signals.exit === undefined) throw error;
  }
  return signals.exit ?? EXIT.pass;
}

function planOf(program: Program): string {
  const { target, packages, suite } = program;
  const found = findProgram(program);
  if (found !== undefined) return `${target}: nothing, ${found.file} is there`;
  return `${target}: Debian's ${packages.join(', ')} of ${suite}`;
}

function targetsAsJson(): TargetsJson {
  const targets = [...TARGETS].map(([name, make]) => {
    const program = programOf(name);
    const found = program === undefined ? undefined : findProgram(program);
    const { readModes, versions } = make();
    return {
      name,
      readModes,
      versions: versions === undefined ? [] : (versions.known ?? ('commits' as const)),
      program: found?.file ?? null,
      canBeFetched: program !== undefined,
    };
  });
  return { schema: 1, targets };
}

function withoutProgram(name: string): string {
  const isStarted = TARGETS.get(name)?.().launch !== undefined;
  return isStarted ? 'comes with Gong' : 'your own: --endpoints URL,…';
}

function targetsText({ targets }: TargetsJson): string {
  const rows = targets.map(({ name, readModes, versions, program, canBeFetched }) => [
    name,
    readModes.join(', '),
    [versions].flat().join(', '),
    program ?? (canBeFetched ? `not there: npx gong target fetch ${name}` : withoutProgram(name)),
  ]);
  return `${formatTable([['TARGET', 'READ MODES', 'UPGRADES', 'PROGRAM'], ...rows]).join('\n')}\n`;
}
