import type { UpgradeVersionPair } from '../../contracts/machine.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { isVersionChangeStep } from '../../../nemesis/version-steps.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { TargetVersions } from '../../contracts/target.ts';
import { compareVersions } from '../../targets/install/program-version.ts';
import type { SystemUnderTest } from '../system.ts';
import type { GivenOptions } from '../../lib/options/values.ts';

type VersionChangeRunContext = Pick<SystemUnderTest, 'target' | 'namedVersion' | 'clusterKind'> & {
  readonly spares: number;
  readonly plan: readonly PlannedFault[];
};

/**
 * Returns the two versions of an upgrade or downgrade, or undefined for any other run.
 *
 * @throws UserError (`usage`): GONG-E520 if flags, faults and target are incompatible, GONG-E063
 *   for an unknown version
 */
export function parseVersionFlags(
  { from, to }: GivenOptions,
  run: VersionChangeRunContext,
): UpgradeVersionPair | undefined {
  const { name, versions } = run.target;
  const shapes = run.plan.filter(isVersionChangeStep).map(({ shape }) => shape);
  const [shape] = shapes;
  if (shape === undefined) {
    if (from === undefined && to === undefined) return undefined;
    throw versionUsageError(
      '--from and --to need a fault that changes versions',
      'without such a fault, no node would run the second version',
      'add rolling:upgrade to --nemesis',
    );
  }
  const faultName = `rolling:${shape}`;
  requireLocalCluster(faultName, run);
  if (versions === undefined) {
    throw versionUsageError(
      `${name} does not support ${faultName}`,
      'Gong can start only one version of this target',
      'choose a target for which gong target lists versions, or restart nodes with rolling:stop',
    );
  }
  if (run.namedVersion !== undefined) {
    throw versionUsageError(
      `${faultName} cannot be used with --target ${name}@${run.namedVersion}`,
      '--from and --to select the versions of this run',
      `pass --target ${name}`,
    );
  }
  const { known, whyNoDowngrade } = versions;
  if (!from || !to || from === to) {
    throw versionUsageError(
      `${faultName} needs two different versions`,
      '--from is the version that nodes start with, and --to is the version that they move to',
      `pass both --from and --to${known === undefined ? '' : `; ${name} has ${new Intl.ListFormat('en-GB').format(known)}`}`,
    );
  }
  const [older, newer] = shape === 'upgrade' ? [from, to] : [to, from];
  if (known !== undefined) {
    requireKnownVersion('--from', from, versions);
    requireKnownVersion('--to', to, versions);
    if (compareVersions(older, newer) > 0) {
      throw versionUsageError(
        `--from ${from} --to ${to} is not a valid ${shape}`,
        `${name} ${newer} is older than ${older}`,
        `pass --from ${to} --to ${from}`,
      );
    }
  }
  if (shapes.includes('downgrade') && whyNoDowngrade !== undefined) {
    throw versionUsageError(
      `${name} cannot be downgraded from ${newer} to ${older}`,
      whyNoDowngrade,
      `test only the upgrade: --nemesis rolling:upgrade --from ${older} --to ${newer}`,
    );
  }
  return { first: from, older, newer };
}

function requireKnownVersion(flag: string, version: string, versions: TargetVersions): void {
  const why = versions.whyUnknown?.(version);
  if (why === undefined) return;
  throw usageError({
    code: 'GONG-E063',
    what: `unknown value: ${flag} ${version}`,
    why,
    fix: `pass a version such as ${flag} ${versions.known?.at(-1)}`,
  });
}

function requireLocalCluster(
  faultName: string,
  { clusterKind, spares }: VersionChangeRunContext,
): void {
  if (!clusterKind.runsLocalPrograms) {
    throw versionUsageError(
      `${faultName} does not work with ${clusterKind.flag}`,
      'Gong can replace the program of a node only if it runs as a local process',
      'pass --cluster local',
    );
  }
  if (spares > 0) {
    throw versionUsageError(
      `${faultName} does not work with spare nodes`,
      'each step waits until all nodes serve requests, which a spare node never does',
      'remove --spares and the membership faults',
    );
  }
}

function versionUsageError(what: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E520', what, why, fix });
}
