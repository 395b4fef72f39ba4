/** Chooses where a program is fetched from, and explains what this machine lacks for that. */
import { UserError } from '../../lib/user-error.ts';
import {
  findInCatalog,
  listVersions,
  type PackageSource,
  type ServerPackageSpec,
} from './catalog.ts';
import { findInPath } from './command.ts';
import { isOlder, readLibcVersion } from './program-version.ts';

interface Obstacle {
  readonly why: string;
  readonly fix: string;
}

export interface FetchOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((line: string) => void) | undefined;
}

/** Returns the first source that this machine can use. */
export function chooseSource({ sources }: ServerPackageSpec): PackageSource | undefined {
  return sources.find((source) => findObstacle(source) === undefined);
}

function findObstacle(source: PackageSource): Obstacle | undefined {
  if (source.type === 'conda') {
    if (findInPath('micromamba') !== undefined) return undefined;
    return {
      why: "conda-forge's package needs micromamba, which is not in PATH",
      fix: 'install micromamba, which needs no root (mamba.readthedocs.io)',
    };
  }
  const missing = ['apt-get', 'dpkg-deb'].filter((tool) => findInPath(tool) === undefined);
  if (missing.length > 0) {
    return {
      why: `Debian's packages need ${missing.join(' and ')}, which PATH lacks`,
      fix: 'run Gong on Debian or Ubuntu, such as in the container node:24',
    };
  }
  const { leastLibc } = source;
  if (leastLibc === undefined || !isOlder(readLibcVersion(), leastLibc)) return undefined;
  return {
    why: `Debian's packages need glibc ${leastLibc}, and this machine has ${readLibcVersion()}`,
    fix: 'run Gong on Debian 12, Ubuntu 24.04 or a later release',
  };
}

/** Names the packages of a program, such as `consul from Debian bullseye`. */
export function describeSource({ version }: ServerPackageSpec, source: PackageSource): string {
  return source.type === 'debian'
    ? `${source.packages.join(', ')} from Debian ${source.suite}`
    : `${source.package} ${version} from conda-forge`;
}

/** Returns the error for a program that has no usable source on this machine. */
export function noSourceError(program: ServerPackageSpec): UserError {
  const { target, version, sources } = program;
  const obstacles = sources.flatMap((source) => findObstacle(source) ?? []);
  const otherVersions = listVersions(target).filter((other) => {
    const spec = findInCatalog(target, other);
    return spec !== undefined && chooseSource(spec) !== undefined;
  });
  const remedies = [
    ...obstacles.map(({ fix }) => fix).toReversed(),
    ...otherVersions.slice(-1).map((other) => `fetch and test ${target}@${other}`),
  ];
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E400',
    what: `cannot fetch ${target} ${version} on this machine`,
    why: obstacles.map(({ why }) => why).join('; '),
    fix: formatRemedies(program, remedies),
  });
}

/** Joins the remedies for a failed fetch, and adds the ways to test the system without fetching it. */
export function formatRemedies(
  { command, leastVersion, isNamed }: ServerPackageSpec,
  remedies: readonly string[],
): string {
  const usesPath = leastVersion !== undefined && isNamed !== true;
  const last = usesPath
    ? `install ${command} ${leastVersion} or later in PATH`
    : 'test a running cluster with --endpoints URL,…';
  return [...remedies, last].join('; or ');
}
