import { execFileSync } from 'node:child_process';
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import path from 'node:path';
import { errorMessage } from '../../lib/text.ts';
import { claimPorts, countRequiredPorts } from '../../clusters/local/ports.ts';
import type { DiskFacts, EtcdFacts, MachineFacts } from './facts.ts';

const DEFAULT_NODE_COUNT = 5;
const CLOCK_SAMPLE_COUNT = 10_000;
const CLOCK_SOURCE_PATH = '/sys/devices/system/clocksource/clocksource0/current_clocksource';

/** Probes the resources that every run needs, without leaving files behind. */
export async function probeMachine(resultsDir: string): Promise<MachineFacts> {
  return {
    platform: process.platform,
    nodeVersion: process.versions.node,
    cores: availableParallelism(),
    load: loadavg()[0] ?? 0,
    memoryBytes: process.availableMemory(),
    disks: [await probeDisk('results', resultsDir), await probeDisk('temporary', tmpdir())],
    filesMax: readOpenFileLimit(),
    ports: {
      nodes: DEFAULT_NODE_COUNT,
      needed: countRequiredPorts(DEFAULT_NODE_COUNT),
      failure: await findPortClaimError(),
    },
    clock: { source: readClockSource(), stepNs: measureClockResolutionNs() },
  };
}

/** Probes a directory, or its nearest existing ancestor if it does not exist yet. */
async function probeDisk(use: DiskFacts['use'], directory: string): Promise<DiskFacts> {
  let existing = path.resolve(directory);
  while (!existsSync(existing)) existing = path.dirname(existing);
  const { bavail, bsize } = await statfs(existing);
  let isWritable = true;
  try {
    accessSync(existing, constants.W_OK | constants.X_OK);
  } catch {
    isWritable = false;
  }
  return { use, directory, isWritable, freeBytes: bavail * bsize };
}

/** Reads the open file limit that child processes inherit. Node has no API for it. */
function readOpenFileLimit(): number | undefined {
  try {
    const output = execFileSync('sh', ['-c', 'ulimit -n'], { encoding: 'utf8' }).trim();
    return output === 'unlimited' ? Infinity : Number(output);
  } catch {
    return undefined;
  }
}

async function findPortClaimError(): Promise<string | undefined> {
  try {
    await using _claimed = await claimPorts(countRequiredPorts(DEFAULT_NODE_COUNT));
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}

function readClockSource(): string | undefined {
  return existsSync(CLOCK_SOURCE_PATH) ? readFileSync(CLOCK_SOURCE_PATH, 'utf8').trim() : undefined;
}

function measureClockResolutionNs(): number {
  let step = Infinity;
  let before = process.hrtime.bigint();
  for (let i = 0; i < CLOCK_SAMPLE_COUNT; i++) {
    const now = process.hrtime.bigint();
    if (now > before) step = Math.min(step, Number(now - before));
    before = now;
  }
  return step;
}

export function probeEtcd(): EtcdFacts {
  try {
    const output = execFileSync('etcd', ['--version'], { encoding: 'utf8', stdio: 'pipe' });
    return { version: /etcd Version: (\S+)/.exec(output)?.[1] ?? 'unknown version' };
  } catch {
    return { version: undefined };
  }
}
