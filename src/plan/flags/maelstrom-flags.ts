/** The options of a run with `--bin`. */
import path from 'node:path';
import { normalizeName } from '../../../checker/startup.ts';
import { broadcast } from '../../../workloads/eventual.ts';
import { maelstromWorkloads } from '../../../workloads/index.ts';
import { requestInitResponse } from '../../clusters/messages/handshake.ts';
import { LATENCY_DISTRIBUTIONS, type MessageLatency } from '../../clusters/messages/router.ts';
import { nameMaelstromNodes } from '../../clusters/messages/launch.ts';
import { TOPOLOGIES, type Topology } from '../../clusters/messages/topology.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { Workload } from '../../contracts/workload.ts';
import { CLIENT_NAME_PATTERN } from '../../lib/message.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import { parseDuration, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { splitArgs } from '../../lib/text.ts';
import { createMaelstromTarget, MAELSTROM_NODE_COUNT } from '../../targets/messages/node-target.ts';
import { type FoundTarget, parseProgramFlag, refuseOptions } from '../find-target.ts';
import { parseDurationFlag, parseIntegerFlag, requireOneOf } from './flag-values.ts';
import type { RunFlags } from '../../lib/options/values.ts';

const NODE_COUNT_MAX = 50;
const SERVICE_NAME_PATTERN = /^(?:lin|seq|lww)-(?:kv|tso)$/;

export interface MaelstromOptions {
  readonly spec: LaunchSpec;
  readonly nodes: readonly NodeId[];
  /** Undefined unless the workload is `broadcast`. */
  readonly topology: Topology | undefined;
  readonly latency: MessageLatency;
  readonly printsStderr: boolean;
  readonly loadTarget: () => Promise<FoundTarget>;
}

/**
 * Returns undefined without `--bin`.
 *
 * @throws UserError (`usage`)
 */
export function readMaelstromFlags(flags: RunFlags): MaelstromOptions | undefined {
  const { bin, latency = '0', latencyDist = 'constant', logStderr = false } = flags;
  if (bin === undefined) {
    if ((flags.latency ?? flags.latencyDist ?? flags.logStderr) === undefined) return undefined;
    throw usageError({
      code: 'GONG-E614',
      what: '--latency, --latency-dist and --log-stderr need --bin',
      why: 'these options apply to Maelstrom nodes, whose messages Gong routes',
      fix: 'remove the option; for other stores, --rtt 40ms sets the round-trip time between nodes',
    });
  }
  const others = [
    'target',
    'client',
    'start',
    'cluster',
    'endpoints',
    'compose',
    'basePort',
  ] as const;
  refuseOptions(
    flags,
    '--bin',
    others,
    'Gong starts Maelstrom nodes locally and routes their messages',
  );
  const text = /^\d+(?:\.\d+)?$/.test(latency) ? `${latency}ms` : latency;
  const isBroadcast = findMaelstromWorkload(flags.workload) === broadcast;
  const program = {
    spec: parseProgramFlag('--bin', bin),
    nodes: parseNodes(flags.nodes ?? String(MAELSTROM_NODE_COUNT)),
    topology: isBroadcast
      ? requireOneOf('--topology', flags.topology ?? 'grid', TOPOLOGIES)
      : undefined,
  };
  return {
    ...program,
    loadTarget: () => findMaelstromTarget(flags, program),
    latency: {
      meanNs: parseDuration(text) ?? parseDurationFlag('--latency', text),
      distribution: requireOneOf('--latency-dist', latencyDist, LATENCY_DISTRIBUTIONS),
    },
    printsStderr: logStderr,
  };
}

/** `--nodes` is a number, or a list of names as in Maelstrom. */
function parseNodes(text: string): readonly NodeId[] {
  if (!/[a-z]/i.test(text))
    return nameMaelstromNodes(parseIntegerFlag('--nodes', text, { min: 1, max: NODE_COUNT_MAX }));
  const names = text.split(',').map((name) => name.trim());
  const isValid = (name: string, i: number): boolean =>
    /^[a-z][\w-]{0,39}$/i.test(name) &&
    !CLIENT_NAME_PATTERN.test(name) &&
    !SERVICE_NAME_PATTERN.test(name) &&
    names.findIndex((other) => other.toLowerCase() === name.toLowerCase()) === i;
  if (names.length <= NODE_COUNT_MAX && names.every(isValid)) return names.map(nodeId);
  throw usageError({
    code: 'GONG-E062',
    what: `--nodes ${text} is not a number or a list of node names`,
    why:
      `a list has at most ${NODE_COUNT_MAX} distinct names of letters, digits, hyphens and underscores; ` +
      'names such as c1 and lin-kv belong to clients and services',
    fix: 'for example --nodes 3, or --nodes n1,n2,n3',
  });
}

/**
 * Starts the nodes once, to learn whether they respond to `status`.
 *
 * @throws UserError (`usage`): GONG-E035, GONG-E610 or GONG-E612
 */
async function findMaelstromTarget(
  { bin = '', workload }: RunFlags,
  program: Pick<MaelstromOptions, 'spec' | 'nodes' | 'topology'>,
): Promise<FoundTarget> {
  const { spec } = program;
  const words = spec.args.length === 0 ? [bin] : splitArgs(bin);
  // In `python3 raft.py`, the file names the program better than its interpreter does.
  const file = words.find((word) => /^[^-=]+\.[a-z]+$/i.test(path.basename(word))) ?? words[0];
  const { target, protocolError } = createMaelstromTarget(
    path.parse(file ?? bin).name,
    spec,
    await requestInitResponse(program),
    findMaelstromWorkload(workload)?.name,
  );
  return { target, isUserTarget: true, uncaughtError: protocolError };
}

export function findMaelstromWorkload(name = ''): Workload | undefined {
  return maelstromWorkloads.values().find((one) => normalizeName(one.name) === normalizeName(name));
}

/** @throws UserError (`usage`, GONG-E615) unless Maelstrom nodes can run the workload */
export function requireMaelstromWorkload(name: string, { rate }: RunFlags): Workload {
  const workload = findMaelstromWorkload(name);
  if (workload !== undefined) return isZeroRate(rate) ? withoutOperations(workload) : workload;
  throw usageError({
    code: 'GONG-E615',
    what: `--bin does not support the workload ${name}`,
    why: "Maelstrom programs expect Maelstrom's requests, keys and values",
    fix: `pass --workload with one of ${[...maelstromWorkloads.keys()].join(', ')}`,
  });
}

export function isZeroRate(rate = ''): boolean {
  return /^0+(?:\.0+)?(?:\/s)?$/.test(rate);
}

/** Maelstrom's tutorial uses `--rate 0` to watch an election in the logs. */
function withoutOperations(workload: Workload): Workload {
  return {
    ...workload,
    omission: '--rate 0 sends no operations, so the run cannot prove anything',
    generator: () => ({
      next: ({ nowNs }) => ({ type: 'wait', untilNs: nowNs + SECOND, orCompletion: false }),
      finalReads: () => [],
      takeFinishedKeys: () => [],
    }),
  };
}
