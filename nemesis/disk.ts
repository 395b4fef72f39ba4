import type { DiskFailure } from '../src/contracts/cluster.ts';
import type { Evidence, InjectedFault } from '../src/contracts/evidence.ts';
import type { Nemesis, NemesisShape, ResolvedFault } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { formatDuration, SECOND } from '../src/lib/duration.ts';
import type { Random } from '../src/lib/prng.ts';
import {
  diskObservations,
  SEE_DISK_LOGS_HINT,
  describeDiskObservations,
  checkEveryVictim,
} from './evidence.ts';
import { type FaultValue, readInteger, requireVictims } from './fault-value.ts';
import { nodeShapes } from './node-shapes.ts';

/** At this rate each fsync takes 50 to 200 ms, which a store that batches writes can survive. */
const WRITES_PER_SECOND = { min: 5, max: 20 };
/** The maximum that a schedule file may specify. */
const WRITES_PER_SECOND_MAX = 10_000;

/** Evidence that test writes on every victim failed during the fault and succeeded afterwards. */
const writesFailed: Evidence = {
  name: 'disk-refused',
  missing: (fault) =>
    checkTestWrites(fault, (node, { error }) =>
      error === null ? `writes to the disk of ${node} to fail, but they succeeded` : undefined,
    ),
  isShown: () => true,
  seen: describeTestWrites,
};

/** Evidence that test writes on every victim were slow during the fault and succeeded later. */
const diskSlowed: Evidence = {
  name: 'disk-slowed',
  missing: (fault) =>
    checkTestWrites(fault, (node, { error, tookNs }, isHealed) => {
      if (error !== null) {
        return `writes to the disk of ${node} to be slow, but they failed (${error})`;
      }
      const leastNs = SECOND / readWritesPerSecond(fault.value);
      return !isHealed || tookNs >= leastNs
        ? undefined
        : `writes to the disk of ${node} to take ${formatDuration(leastNs)} at least, but they took ` +
            formatDuration(tookNs);
    }),
  isShown: () => true,
  seen: describeTestWrites,
};

type DiskWriteObservation = ReturnType<typeof diskObservations<'write'>>[number];

/**
 * Checks that every victim had a test write during the fault and a successful one after the heal.
 *
 * @param missing - checks the write during the fault; `isHealed` is whether a later write succeeded
 */
function checkTestWrites(
  fault: InjectedFault,
  missing: (node: string, inForce: DiskWriteObservation, isHealed: boolean) => string | undefined,
): string | undefined {
  return checkEveryVictim(
    fault,
    (node) => {
      const writes = diskObservations(fault, 'write', node);
      const inForce = writes.find(({ isHealed }) => !isHealed);
      const healed = writes.findLast(({ isHealed }) => isHealed);
      if (inForce === undefined)
        return `a test write to the disk of ${node}, but none was attempted`;
      const found = missing(node, inForce, healed?.error === null);
      if (found !== undefined) return found;
      if (healed === undefined) {
        return `a test write to the disk of ${node} after the heal, but none was attempted`;
      }
      return healed.error === null
        ? undefined
        : `writes to the disk of ${node} to succeed after the heal, but they failed (${healed.error})`;
    },
    SEE_DISK_LOGS_HINT,
  );
}

function describeTestWrites(fault: InjectedFault): readonly string[] {
  return describeDiskObservations(fault, 'write', ({ isHealed, error, tookNs }) => {
    if (isHealed) return undefined;
    return error === null
      ? `needed ${formatDuration(tookNs)} for a few small writes`
      : `could not write (${error})`;
  });
}

type FailureType = DiskFailure['type'];

const DISK_FAILURE_KINDS: readonly {
  readonly trouble: FailureType;
  readonly about: string;
  readonly evidence: Evidence;
}[] = [
  { trouble: 'full', about: 'the disk is full (ENOSPC)', evidence: writesFailed },
  {
    trouble: 'read-only',
    about: 'the disk is read-only, as after a device error (EROFS)',
    evidence: writesFailed,
  },
  { trouble: 'slow', about: 'the disk accepts 5 to 20 writes per second', evidence: diskSlowed },
];

/** Maps each victim selection to the suffix of the shape name. */
const NAME_SUFFIX_BY_VICTIMS: ReadonlyMap<string, string> = new Map([
  ['minority', ''],
  ['leader', '-leader'],
  ['all', '-all'],
]);

/**
 * Makes the victims' disks fail while their processes run. A store that cannot write must stop or
 * reject requests, and a slow one must not acknowledge unsynced data. The heal restarts nodes that
 * exited.
 */
export const disk: Nemesis = {
  kind: 'disk',
  requires: 'disks',
  about: 'makes disks full, read-only or slow',
  band: { label: 'disk', light: '#92400e', dark: '#fdba74' },
  shapes: DISK_FAILURE_KINDS.flatMap(makeDiskFaultShapes),
  async inject(cluster, fault, shape) {
    const disks = defined(cluster.disks, 'the disk fault requires disk control');
    const trouble = readDiskFailure(fault, shape);
    return disks.trouble(requireVictims(cluster, disk.kind, fault), trouble);
  },
  healAll: async (cluster) => cluster.disks?.healAll(),
};

function makeDiskFaultShapes({
  trouble,
  about,
  evidence,
}: (typeof DISK_FAILURE_KINDS)[number]): NemesisShape[] {
  const shapes = nodeShapes({
    evidence: [evidence],
    // A leader with a failing disk may or may not step down.
    deposesLeader: false,
    nodesMin: 1,
    valueOf: (victims, _nodes, random) => buildFaultParameters(trouble, victims, random),
  });
  return shapes.flatMap((shape) => {
    const suffix = NAME_SUFFIX_BY_VICTIMS.get(shape.shape);
    if (suffix === undefined) return [];
    return [{ ...shape, shape: `${trouble}${suffix}`, about: `${about}: ${shape.about}` }];
  });
}

function buildFaultParameters(
  trouble: FailureType,
  nodes: ResolvedFault['victims'],
  random: Random,
): FaultValue {
  if (trouble !== 'slow') return { nodes };
  const { min, max } = WRITES_PER_SECOND;
  return { nodes, writesPerSecond: random.integer(min, max) };
}

function readDiskFailure({ value }: ResolvedFault, shape: string): DiskFailure {
  const found = DISK_FAILURE_KINDS.find(({ trouble }) => shape.startsWith(trouble));
  const { trouble } = defined(found, 'a disk shape starts with its failure type');
  if (trouble !== 'slow') return { type: trouble };
  return { type: trouble, writesPerSecond: readWritesPerSecond(value) };
}

function readWritesPerSecond(value: FaultValue): number {
  const field = { name: 'writesPerSecond', min: 1, max: WRITES_PER_SECOND_MAX };
  return readInteger(disk.kind, value, field);
}
