import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LaunchSpec } from '../../contracts/target.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { lastLines } from '../../lib/log-tail.ts';
import { describeHandshakeFailure, handshakeError, type MessageBody } from '../../lib/message.ts';
import { launchMessageCluster, nameMaelstromNodes } from './launch.ts';

/** Maelstrom's limit for the response to `init`. */
const INIT_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 5;

/** A hunt resolves dozens of configurations, and a program may take seconds to start. */
const responses = new Map<string, Promise<MessageBody>>();

/**
 * Starts a cluster that serves no client, and returns an `init_ok` once all nodes have sent one.
 *
 * @throws UserError (`usage`): GONG-E035, GONG-E610 or GONG-E612
 */
export function requestInitResponse(spec: LaunchSpec, nodes: number): Promise<MessageBody> {
  const key = JSON.stringify([process.cwd(), spec]);
  return getOrCreate(responses, key, () => startOnce(spec, nodes));
}

async function startOnce(spec: LaunchSpec, count: number): Promise<MessageBody> {
  const dataDir = await mkdtemp(path.join(tmpdir(), 'gong-'));
  const nodes = nameMaelstromNodes(count);
  const options = { nodes, spec, dataDir, logDir: dataDir, seed: '', clock: { now: () => 0 } };
  await using cluster = await launchMessageCluster(options);
  const fail = (node: string, failure: string): Error =>
    handshakeError(`the node ${node}`, failure, lastLines(path.join(dataDir, `${node}.log`)));
  const exits: Error[] = [];
  cluster.onUnexpectedExit?.(({ node, code, signal }) => {
    exits.push(fail(node, `it exited with ${signal ?? `code ${code}`}`));
  });
  const received = new Map<string, MessageBody>();
  for (const endMs = performance.now() + INIT_TIMEOUT_MS; performance.now() < endMs;) {
    await sleep(POLL_INTERVAL_MS);
    const error = cluster.messages?.error ?? exits[0];
    if (error !== undefined) throw error;
    for (const node of nodes) {
      const outcome = cluster.messages?.initResponse(node);
      if (outcome?.type !== 'response') continue;
      const failure = describeHandshakeFailure('init', outcome);
      if (failure !== undefined) throw fail(node, failure);
      if (received.set(node, outcome.body).size === count) return outcome.body;
    }
  }
  const silent = nodes.find((node) => !received.has(node));
  throw fail(silent ?? 'n0', `no response to init within ${INIT_TIMEOUT_MS / 1000} s`);
}
