/** The options of a run with `--bin`. */
import path from 'node:path';
import { maelstromWorkloads } from '../../../workloads/index.ts';
import { requestInitResponse } from '../../clusters/messages/handshake.ts';
import { LATENCY_DISTRIBUTIONS, type MessageLatency } from '../../clusters/messages/router.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import { parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { splitArgs } from '../../lib/text.ts';
import { createMaelstromTarget, MAELSTROM_NODE_COUNT } from '../../targets/messages/node-target.ts';
import { NODE_COUNT_MAX } from './endpoints-flag.ts';
import { type FoundTarget, parseProgramFlag, refuseOptions } from './find-target.ts';
import { parseDurationFlag, parseIntegerFlag, requireOneOf } from './flag-values.ts';
import type { RunFlags } from '../../lib/options/values.ts';

/** Maelstrom's workloads that Gong has no checker for. */
const UNSUPPORTED_WORKLOADS = ['broadcast', 'g-set', 'g-counter', 'pn-counter', 'kafka'];

export interface MaelstromOptions {
  readonly spec: LaunchSpec;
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
      fix: 'remove the option; --nemesis slow delays the links of other stores',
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
  const spec = parseProgramFlag('--bin', bin);
  return {
    spec,
    loadTarget: () => findMaelstromTarget(flags, spec),
    latency: {
      meanNs: parseDuration(text) ?? parseDurationFlag('--latency', text),
      distribution: requireOneOf('--latency-dist', latencyDist, LATENCY_DISTRIBUTIONS),
    },
    printsStderr: logStderr,
  };
}

/**
 * Starts the nodes once, to learn whether they respond to `status`.
 *
 * @throws UserError (`usage`): GONG-E035, GONG-E610 or GONG-E612
 */
async function findMaelstromTarget(
  { bin = '', nodes = String(MAELSTROM_NODE_COUNT) }: RunFlags,
  spec: LaunchSpec,
): Promise<FoundTarget> {
  const count = parseIntegerFlag('--nodes', nodes, { min: 1, max: NODE_COUNT_MAX });
  const words = spec.args.length === 0 ? [bin] : splitArgs(bin);
  // In `python3 raft.py`, the file names the program better than its interpreter does.
  const file = words.find((word) => /^[^-=]+\.[a-z]+$/i.test(path.basename(word))) ?? words[0];
  const initOk = await requestInitResponse(spec, count);
  const { target, protocolError } = createMaelstromTarget(
    path.parse(file ?? bin).name,
    spec,
    initOk,
  );
  return { target, isUserTarget: true, uncaughtError: protocolError };
}

/** @throws UserError (`usage`, GONG-E615) unless Maelstrom nodes can run the workload */
export function requireMaelstromWorkload(name: string): void {
  if (maelstromWorkloads.has(name)) return;
  throw usageError({
    code: 'GONG-E615',
    what: `--bin does not support the workload ${name}`,
    why: UNSUPPORTED_WORKLOADS.includes(name)
      ? `Gong has no checker for Maelstrom's ${name}`
      : "Maelstrom programs expect Maelstrom's requests, keys and values",
    fix: `pass --workload with one of ${[...maelstromWorkloads.keys()].join(', ')}`,
  });
}
