import {
  findInCatalog,
  DEFAULT_SPEC_BY_TARGET,
  isProgramPath,
  listVersions,
  splitVersion,
  whyNotFetchable,
} from '../targets/install/catalog.ts';
import { fetchProgram } from '../targets/install/fetch.ts';
import {
  describeOutdatedProgram,
  findOutdatedProgram,
  findPreferredProgram,
  findProgram,
  type OutdatedProgram,
} from '../targets/install/find.ts';
import { describeSource, listUsableSources, noSourceError } from '../targets/install/sources.ts';
import { formatTable } from '../report/text/table.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { installShutdownHandlers } from './signals.ts';
import { TARGETS } from '../targets/index.ts';
import type { JsonFlag } from './run-args.ts';
import { printJson, openLog } from './output.ts';
import type { ServerPackageSpec } from '../targets/install/programs.ts';

export interface TargetsJson {
  readonly schema: 1;
  readonly targets: readonly {
    readonly name: string;
    readonly readModes: readonly string[];
    /** The path of the server executable. Null if it is not installed or is built into Gong. */
    readonly program: string | null;
    /** The programs in PATH that are too old for this target. */
    readonly outdated: readonly OutdatedProgram[];
    readonly canBeFetched: boolean;
    /** The listed versions, as in `postgres@18`. Other releases can be named too. */
    readonly namedVersions: readonly string[];
    /** The versions that `--from` and `--to` accept, or 'commits' for any commit of Gong. */
    readonly versions: readonly string[] | 'commits';
  }[];
}

export function runTargetListCommand(flags: JsonFlag): ExitCode {
  const json = targetsAsJson();
  if (flags.json === true) printJson(json);
  else process.stdout.write(formatTargets(json));
  return EXIT.pass;
}

/**
 * `gong target fetch`: downloads server executables in advance.
 *
 * @throws UserError GONG-E400 if a download fails, GONG-E401 if no package is known for a name
 */
export async function runTargetFetchCommand(
  names: readonly string[],
  flags: { readonly dryRun?: boolean } = {},
): Promise<ExitCode> {
  const programs = names.map((name) => {
    const { target, version } = splitVersion(name);
    const program = findInCatalog(target, version);
    const why = !DEFAULT_SPEC_BY_TARGET.has(program?.target ?? target)
      ? `packages are available for ${[...DEFAULT_SPEC_BY_TARGET.keys()].join(', ')}`
      : version !== undefined && isProgramPath(version)
        ? 'a program that is named by its path needs no download'
        : version && whyNotFetchable(target, version);
    if (program !== undefined && why === undefined) return program;
    throw usageError({
      code: 'GONG-E401',
      what: `no package is available for ${name}`,
      why: why || 'the version after @ is empty',
      fix: 'run gong target to list the systems and their versions; --target NAME@PATH starts your own program',
    });
  });
  if (flags.dryRun === true) {
    for (const program of programs.flatMap(withRuntime))
      process.stdout.write(`${describeFetchPlan(program)}\n`);
    return EXIT.pass;
  }
  using signals = installShutdownHandlers('stopping the downloads');
  using log = openLog();
  const onProgress = (line: string): void => log.print(`${line}\n`);
  try {
    for (const program of programs) {
      using _wait = log.showWait(`fetching ${program.target}`);
      const file = await fetchProgram(program, { signal: signals.signal, onProgress });
      process.stdout.write(`${program.target}: ${file}\n`);
    }
  } catch (error) {
    if (signals.exit === undefined) throw error;
  }
  return signals.exit ?? EXIT.pass;
}

function withRuntime(program: ServerPackageSpec): readonly ServerPackageSpec[] {
  const { runtime } = program;
  return runtime === undefined ? [program] : [{ ...program, runtime: undefined }, runtime];
}

function describeFetchPlan(program: ServerPackageSpec): string {
  const { target } = program;
  const found = findPreferredProgram(program);
  if (found !== undefined) return `${target}: already installed at ${found.file}`;
  const sources = listUsableSources(program).slice(0, program.isUnlisted ? undefined : 1);
  if (sources.length === 0) return `${target}: cannot be fetched: ${noSourceError(program).why}`;
  const described = sources.map((one) => describeSource(program, one));
  return `${target}: would fetch ${described.join(', or else ')}`;
}

function targetsAsJson(): TargetsJson {
  const targets = [...TARGETS].map(([name, make]) => {
    const program = findInCatalog(name);
    const found = program === undefined ? undefined : findProgram(program);
    const { readModes, versions } = make();
    return {
      name,
      readModes,
      versions: versions === undefined ? [] : (versions.known ?? ('commits' as const)),
      program: found?.file ?? null,
      outdated: (program === undefined ? [] : withRuntime(program))
        .flatMap((one) => findOutdatedProgram(one) ?? [])
        .filter(({ file }) => file !== found?.file),
      canBeFetched: program !== undefined,
      namedVersions: listVersions(name),
    };
  });
  return { schema: 1, targets };
}

function describeMissingProgram(name: string, canBeFetched: boolean): string {
  if (canBeFetched) return `not installed: npx gong target fetch ${name}`;
  return TARGETS.get(name)?.().launch === undefined ? 'external: --endpoints URL,…' : 'built in';
}

function formatTargets({ targets }: TargetsJson): string {
  const rows = targets.map(
    ({ name, readModes, namedVersions, versions, program, canBeFetched }) => [
      name,
      readModes.join(', '),
      namedVersions.join(', '),
      [versions].flat().join(', '),
      program ?? describeMissingProgram(name, canBeFetched),
    ],
  );
  const notes = targets.flatMap(({ name, outdated }) =>
    outdated.map((one) => `note: for ${name}, ${describeOutdatedProgram(one)}`),
  );
  const table = formatTable([['TARGET', 'READ MODES', 'VERSIONS', 'UPGRADES', 'PROGRAM'], ...rows]);
  return `${[...table, ...notes].join('\n')}\n`;
}
