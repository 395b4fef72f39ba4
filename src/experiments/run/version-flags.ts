import type { VersionChange } from '../../contracts/machine.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { isVersionStep } from '../../harness/faults/version-steps.ts';
import { usageError } from '../../lib/failure-message.ts';
import { oneOf } from './flag-values.ts';
import type { System } from './system.ts';

export interface VersionFlags {
  /** The version that all nodes start with. */
  readonly from?: string;
  /** The version that `rolling:upgrade` or `rolling:downgrade` gives them. */
  readonly to?: string;
}

type Run = Pick<System, 'target' | 'endpoints' | 'isInContainers'> & {
  readonly spares: number;
  readonly plan: readonly PlannedFault[];
};

/**
 * The two versions of a run; undefined for a run of one version.
 *
 * @throws UserError (`usage`): GONG-E520 when flags, faults and target do not fit, GONG-E063 for an unknown version
 */
export function versionFlags({ from, to }: VersionFlags, run: Run): VersionChange | undefined {
  const { name, versions } = run.target;
  const shapes = run.plan.filter(isVersionStep).map(({ shape }) => shape);
  const [shape] = shapes;
  if (shape === undefined) {
    if (from === undefined && to === undefined) return undefined;
    throw refused(
      '--from and --to need a fault that changes versions',
      'without one, no node would ever run the second version',
      'add rolling:upgrade to --nemesis',
    );
  }
  const word = `rolling:${shape}`;
  requireLocal(word, run);
  if (versions === undefined) {
    throw refused(
      `${name} cannot do ${word}`,
      'Gong can start only one version of these nodes',
      'choose a target for which gong target lists versions, or restart nodes with rolling:stop',
    );
  }
  const { known, whyNoDowngrade } = versions;
  if (!from || !to || from === to) {
    throw refused(
      `${word} needs two different versions`,
      '--from names the version that nodes start with, and --to the one that they get',
      `pass both${known === undefined ? '' : `; ${name} has ${known.join(' and ')}`}`,
    );
  }
  const [older, newer] = shape === 'upgrade' ? [from, to] : [to, from];
  if (known !== undefined) {
    oneOf('--from', from, known);
    oneOf('--to', to, known);
    if (known.indexOf(older) > known.indexOf(newer)) {
      throw refused(
        `--from ${from} --to ${to} is no ${shape}`,
        `${name} ${newer} is older than ${older}`,
        `pass --from ${to} --to ${from}`,
      );
    }
  }
  if (shapes.includes('downgrade') && whyNoDowngrade !== undefined) {
    throw refused(
      `${name} cannot go back from ${newer} to ${older}`,
      whyNoDowngrade,
      `test the upgrade alone: --nemesis rolling:upgrade --from ${older} --to ${newer}`,
    );
  }
  return { first: from, older, newer };
}

function requireLocal(word: string, { isInContainers, spares }: Run): void {
  if (isInContainers) {
    throw refused(
      `${word} does not work with --cluster docker`,
      'a container keeps the image that it was made from',
      'pass --cluster local',
    );
  }
  if (spares > 0) {
    throw refused(
      `${word} does not work with spare nodes`,
      'each step waits until all nodes serve, and a spare node does not',
      'leave membership and --spares out',
    );
  }
}

function refused(what: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E520', what, why, fix });
}
