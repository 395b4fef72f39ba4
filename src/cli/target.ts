import {
  type ServerPackageSpec,
  describeSource,
  findInCatalog,
  DEFAULT_SPEC_BY_TARGET,
  listVersions,
} from '../targets/install/catalog.ts';
import { fetchProgram } from '../targets/install/fetch.ts';
import { findProgram } from '../targets/install/find.ts';
import { formatTable } from '../report/text/table.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { installShutdownHandlers } from '../lib/processes/signals.ts';
import { TARGETS } from '../targets/index.ts';
import type { JsonFlag } from './run-args.ts';

export interface TargetsJson {
  readonly schema: 1;
  readonly targets: readonly {
    readonly name: string;
    readonly readModes: readonly string[];
    /** The path of the server executable. Null if it is not installed or is built into Gong. */
    readonly program: string | null;
    readonly canBeFetched: boolean;
    /** The versions that `--from` and `--to` accept, or 'commits' for any commit of Gong. */
    readonly versions: readonly string[] | 'commits';
  }[];
}

export function runTargetListCommand(flags: JsonFlag): ExitCode {
  const json = targetsAsJson();
  process.stdout.write(flags.json === true ? `${JSON.stringify(json)}\n` : formatTargets(json));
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
    const [target = '', version] = name.split('@');
    const program = findInCatalog(target, version);
    if (program !== undefined) return program;
    throw usageError({
      code: 'GONG-E401',
      what: `no package is available for ${name}`,
      why: DEFAULT_SPEC_BY_TARGET.has(target)
        ? `available versions of ${target}: ${listVersions(target).join(', ')}`
        : `packages are available for ${[...DEFAULT_SPEC_BY_TARGET.keys()].join(', ')}`,
      fix: 'run gong target to list all systems and the executables that they need',
    });
  });
  if (flags.dryRun === true) {
    for (const program of programs) process.stdout.write(`${describeFetchPlan(program)}\n`);
    return EXIT.pass;
  }
  using signals = installShutdownHandlers('stopping the downloads');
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

function describeFetchPlan(program: ServerPackageSpec): string {
  const { target } = program;
  const found = findProgram(program);
  if (found !== undefined) return `${target}: already installed at ${found.file}`;
  return `${target}: would fetch ${describeSource(program)}`;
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
      canBeFetched: program !== undefined,
    };
  });
  return { schema: 1, targets };
}

function describeMissingProgram(name: string, canBeFetched: boolean): string {
  if (canBeFetched) return `not installed: npx gong target fetch ${name}`;
  return TARGETS.get(name)?.().launch === undefined ? 'external: --endpoints URL,…' : 'built in';
}

function formatTargets({ targets }: TargetsJson): string {
  const rows = targets.map(({ name, readModes, versions, program, canBeFetched }) => [
    name,
    readModes.join(', '),
    [versions].flat().join(', '),
    program ?? describeMissingProgram(name, canBeFetched),
  ]);
  return `${formatTable([['TARGET', 'READ MODES', 'UPGRADES', 'PROGRAM'], ...rows]).join('\n')}\n`;
}
