import type { Completion, Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { FinalReadSequence } from '../../contracts/workload.ts';
import { assertNever } from '../../lib/assert.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { SECOND } from '../../lib/duration.ts';
import { LogicalClient } from './logical-client.ts';
import type { ClientDependencies } from './ports.ts';

/**
 * A node gets no more final reads after this many consecutive timeouts or failures. Failures are
 * immediate, so the pause after each doubles, which gives a node seconds to find its leader.
 */
const CONSECUTIVE_TIMEOUTS_MAX = 3;
const CONSECUTIVE_FAILURES_MAX = 10;
const RETRY_PAUSE_NS_MAX = SECOND;
const SEQUENCE_PAUSE_NS = SECOND / 10;
const READERS_PER_NODE = 8;

/** The results of the final reads on one node. */
export interface NodeFinalReadSummary {
  readonly node: NodeId;
  /** The number of planned reads. Fewer were sent if the node kept failing. */
  readonly reads: number;
  readonly ok: number;
  /** The error of the last read that did not succeed. */
  readonly error: string | undefined;
}

export interface FinalReadsOptions extends ClientDependencies {
  readonly nodes: readonly NodeId[];
  readonly invocations: readonly Invocation[];
  /** If present, it creates the reads of each node. `invocations` then only gives their number. */
  readonly createSequence?: ((isLate: () => boolean) => FinalReadSequence) | undefined;
  /** For how long after its start a sequence may continue after a pause. */
  readonly patienceNs?: number;
  readonly firstProcess: number;
  /** If true, a node that serves no read is left out, provided that another node serves one. */
  readonly mayRefuse?: boolean | undefined;
  /** Returns whether a read needs a new process, so that it shares no session with earlier reads. */
  readonly startsSession?: (read: Invocation) => boolean;
  readonly onServed?: (read: Invocation) => void;
  readonly signal: AbortSignal;
}

/**
 * Sends every final read to every node, through a separate process for each node.
 *
 * This shows that every node serves again after the faults, and that acknowledged data is still
 * there. It does not show what a node has on its own disk: a linearizable read is forwarded to the
 * leader or confirmed by it. Stale reads do show that.
 */
export async function readFromEveryNode(
  options: FinalReadsOptions,
): Promise<readonly NodeFinalReadSummary[]> {
  const { nodes, firstProcess } = options;
  let hasServed = false;
  const isExcused = (ok: number): boolean => options.mayRefuse === true && hasServed && ok === 0;
  const results = nodes.map(async (node, i) => {
    await using client = new LogicalClient(options, () => node, firstProcess + i, nodes.length);
    const summary = await readFromNode(client, node, options, isExcused);
    hasServed ||= summary.ok > 0;
    return summary;
  });
  // Wait for all nodes even if one fails: no client may still write to the history afterwards.
  const settled = await Promise.allSettled(results);
  return settled.flatMap((result) => {
    if (result.status === 'rejected') throw result.reason;
    return isExcused(result.value.ok) ? [] : result.value;
  });
}

/** Like `readFromEveryNode`, but several clients of each node share the reads, which must not depend on each other. */
export async function readInParallel(
  options: Omit<FinalReadsOptions, 'createSequence'>,
): Promise<readonly NodeFinalReadSummary[]> {
  const { nodes, invocations: reads, firstProcess } = options;
  const shares = Map.groupBy(reads, (_, i) => i % READERS_PER_NODE);
  // A client takes a new process id for each session, and after each read without a response.
  const ids = nodes.length * (2 * Math.ceil(reads.length / READERS_PER_NODE) + 1);
  // Wait for all clients even if one fails: none may still write to the history afterwards.
  const summaries = await awaitAllSettled(
    Array.from(shares, ([i, invocations]) =>
      readFromEveryNode({ ...options, invocations, firstProcess: firstProcess + i * ids }),
    ),
  );
  return Array.from(
    Map.groupBy(summaries.flat(), ({ node }) => node),
    ([node, own]) => ({
      node,
      reads: own.reduce((sum, one) => sum + one.reads, 0),
      ok: own.reduce((sum, one) => sum + one.ok, 0),
      error: own.find(({ error }) => error !== undefined)?.error,
    }),
  );
}

async function readFromNode(
  client: LogicalClient,
  node: NodeId,
  options: FinalReadsOptions,
  isExcused: (ok: number) => boolean,
): Promise<NodeFinalReadSummary> {
  const { invocations, clock, pauseAfterFailNs, signal, startsSession, onServed } = options;
  const lastPauseNs = clock.now() + (options.patienceNs ?? 0);
  const isLate = (): boolean => clock.now() >= lastPauseNs;
  const sequence: FinalReadSequence = options.createSequence?.(isLate) ?? invocations.values();
  let completion: Completion | undefined;
  let [ok, unanswered, failed, compacted] = [0, 0, 0, 0];
  let error: string | undefined;
  for (let step = sequence.next(); step.done !== true; step = sequence.next(completion)) {
    const invocation = step.value;
    if (
      signal.aborted ||
      unanswered >= CONSECUTIVE_TIMEOUTS_MAX ||
      failed >= CONSECUTIVE_FAILURES_MAX
    )
      break;
    if (invocation === 'pause' || invocation === 'wait') {
      if (invocation === 'pause' && isLate()) break;
      await clock.sleep(SEQUENCE_PAUSE_NS, signal);
      continue;
    }
    if (startsSession?.(invocation) === true) client.startSession();
    completion = await client.perform(invocation);
    switch (completion.type) {
      case 'ok':
        ok++;
        if (completion.applied !== false) onServed?.(invocation);
        [unanswered, failed] = [0, 0];
        continue;
      case 'info':
        unanswered++;
        break;
      case 'fail':
        // A store that has compacted its history rightly refuses to replay it.
        if (completion.missing === 'revision' && options.createSequence === undefined) {
          compacted++;
          continue;
        }
        await clock.sleep(Math.min(pauseAfterFailNs * 2 ** failed++, RETRY_PAUSE_NS_MAX), signal);
        break;
      default:
        assertNever(completion);
    }
    error = completion.error;
    if (isExcused(ok)) break;
  }
  return { node, reads: invocations.length - compacted, ok, error };
}
