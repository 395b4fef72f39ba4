/** Reads the part of `--target` after `@`: a release, or the path of a program. */
import type { Target } from '../contracts/target.ts';
import { usageError } from '../lib/failure-message.ts';
import { flagOfOption } from '../lib/options/command-line.ts';
import type { RunFlags } from '../lib/options/values.ts';
import {
  findInCatalog,
  isProgramPath,
  listVersions,
  splitVersion,
  wasTested,
  whyNotFetchable,
  whyUnsupported,
} from '../targets/install/catalog.ts';
import {
  explainMissingProgram,
  findPreferredProgram,
  findProgram,
  readVersion,
} from '../targets/install/find.ts';
import type { ServerPackageSpec } from '../targets/install/programs.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';

/** Whether `--target` has the form `etcd@./bin/etcd`, which is not a target file. */
export function namesProgram(specifier: string): boolean {
  const { target, version } = splitVersion(specifier);
  return version !== undefined && !/\.m?[jt]s$/i.test(version) && listVersions(target).length > 0;
}

/** @throws UserError (`usage`, GONG-E760) for an unusable version, or nodes that Gong does not choose */
export function parseNamedVersion(flags: RunFlags, kind: ClusterKind): string | undefined {
  const { target, version } = splitVersion(flags.target);
  if (version === undefined) return undefined;
  const refuse = (why: string, fix: string): Error =>
    usageError({
      code: 'GONG-E760',
      what: `cannot run the version in --target ${flags.target}`,
      why,
      fix,
    });
  const program = findInCatalog(target, version);
  const why = whyNotFetchable(target, version) ?? (program && findProblemOfPath(program));
  if (program === undefined || why !== undefined) {
    const newest = listVersions(target).at(-1);
    const fix = `pass a version such as --target ${target}@${newest}, or ${target}@PATH for your own program`;
    throw refuse(why ?? '', newest === undefined ? `pass --target ${target}` : fix);
  }
  const option = (['kubeconfig', 'start'] as const).find((one) => flags[one] !== undefined);
  const conflict = option ? flagOfOption(option) : !kind.runsLocalPrograms && kind.flag;
  if (conflict === false) return program.version;
  throw refuse(
    `with ${conflict}, the nodes do not run a fetched program`,
    `pass --target ${target}, or remove ${conflict}`,
  );
}

function findProblemOfPath(program: ServerPackageSpec): string | undefined {
  if (!isProgramPath(program.version)) return undefined;
  const found = findPreferredProgram(program);
  if (found === undefined) return explainMissingProgram(program);
  return whyUnsupported(program, readVersion(program, found));
}

/** Returns the release of a built-in target's program, if this machine has the program. */
export function readLocalRelease(
  target: string,
  namedVersion: string | undefined,
): string | undefined {
  const program = findInCatalog(target, namedVersion);
  const found = program && findProgram(program);
  return program && found && readVersion(program, found);
}

/** Returns a warning if the nodes run a release with which Gong has never been run. */
export function describeUntestedRelease(
  {
    target: { name },
    namedVersion,
    isUserTarget,
  }: {
    readonly target: Target;
    readonly namedVersion?: string | undefined;
    readonly isUserTarget: boolean;
  },
  { runsLocalPrograms }: ClusterKind,
): readonly string[] {
  const program = findInCatalog(name, namedVersion);
  if (program === undefined || isUserTarget || !runsLocalPrograms) return [];
  const found = findProgram(program);
  const isInstalled = found?.isFetched === false;
  const version = isInstalled ? readVersion(program, found) : program.version;
  if (version !== undefined && wasTested(name, version, program.isNamed === true)) return [];
  const release = version === undefined ? found?.file : `${program.target} ${version}`;
  return [
    `Gong has not been tested with ${release}, so check a finding against the release's documentation`,
  ];
}
