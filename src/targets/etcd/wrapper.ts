/**
 * Runs etcd for a node that may join and leave the cluster. Usage: `node wrapper.ts JSON`.
 *
 * etcd cannot wait to be added and exits when it is removed. A member that is added again has a new
 * id and cannot reuse its data. So this wrapper waits in standby and starts a fresh etcd when
 * invited.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { type EtcdWrapperConfig, waitForInvitation } from './standby.ts';

/** A member that learns of its removal while it starts exits with an error, after one of these sets of messages. */
const REMOVAL_LOGS = [
  ['failed to find local ID in cluster members'],
  ['the member has been permanently removed', '"listener failed","error":"server is stopping"'],
];
const TAIL_CHARACTERS = 100;

// Gong generated this argument, so it needs no validation.
const node = JSON.parse(process.argv[2] ?? '') as EtcdWrapperConfig;
const memberDir = path.join(node.dataDir, 'member');
/** The data of a former membership. Its presence keeps the node from bootstrapping again. */
const formerMemberDir = path.join(node.dataDir, 'left');
let etcd: ChildProcess | undefined;
let isEnding = false;

/** Forwards the signal to etcd. The wrapper exits once etcd has exited. */
function forwardStopSignal(signal: NodeJS.Signals): void {
  isEnding = true;
  if (etcd === undefined) process.exit(0);
  etcd.kill(signal);
}
process.on('SIGTERM', () => forwardStopSignal('SIGTERM'));
process.stdin.on('close', () => forwardStopSignal('SIGKILL'));
process.stdin.resume();

function hasJoinedCluster(): boolean {
  return existsSync(path.join(memberDir, 'wal'));
}

/** Returns etcd's initial-cluster flags, waiting for an invitation if the node is not a member. */
async function awaitInitialClusterFlags(): Promise<{ flags: string[]; isInvited: boolean }> {
  if (hasJoinedCluster()) return { flags: [], isInvited: false };
  const isFounder = node.founders !== null && !existsSync(formerMemberDir);
  const members = isFounder ? node.founders : (await waitForInvitation(node)).members;
  const state = isFounder ? 'new' : 'existing';
  const flags = [`--initial-cluster=${members}`, `--initial-cluster-state=${state}`];
  return { flags, isInvited: !isFounder };
}

/**
 * Runs etcd until it exits and returns whether it was removed. A removed member exits with 0 after
 * a second, but a status request in that time makes it panic (at least in 3.4).
 */
async function runUntilExitOrRemoval(flags: readonly string[]): Promise<boolean> {
  etcd = spawn(node.program, [...node.flags, ...flags, ...node.options], {
    stdio: ['ignore', 'inherit', 'pipe'],
  });
  const seen = new Set<string>();
  let tail = '';
  etcd.stderr?.on('data', (chunk: Buffer) => {
    process.stderr.write(chunk);
    // A message may span two chunks.
    const text = tail + chunk.toString('latin1');
    for (const message of REMOVAL_LOGS.flat()) if (text.includes(message)) seen.add(message);
    tail = text.slice(-TAIL_CHARACTERS);
  });
  await once(etcd, 'close');
  return etcd.exitCode === 0 || REMOVAL_LOGS.some((all) => all.every((one) => seen.has(one)));
}

for (;;) {
  const { flags, isInvited } = await awaitInitialClusterFlags();
  const isRemoved = await runUntilExitOrRemoval(flags);
  if (isEnding) process.exit(0);
  const isJoinRejected = isInvited && !hasJoinedCluster();
  if (!isRemoved && !isJoinRejected) {
    const { signalCode = null, exitCode = null } = etcd ?? {};
    if (signalCode !== null) process.kill(process.pid, signalCode);
    process.exit(exitCode ?? 1);
  }
  etcd = undefined;
  rmSync(formerMemberDir, { recursive: true, force: true });
  if (existsSync(memberDir)) renameSync(memberDir, formerMemberDir);
  else mkdirSync(formerMemberDir);
}
