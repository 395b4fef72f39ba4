import type { Clock } from '../../contracts/clock.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { Generator } from '../../contracts/workload.ts';
import { assert, InvariantError } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { OperationDispatcher } from './dispatcher.ts';
import { LogicalClient } from './logical-client.ts';
import type { OperationPacer } from './pace.ts';
import { assignRoundRobin, type ClientNodeChooser } from './placement.ts';
import type { ClientDependencies } from './ports.ts';

/** A client counts as stuck if it has not completed this long after its deadline. */
const STUCK_CLIENT_GRACE_NS = 2 * SECOND;
/** The grace period is split into steps, so that a process suspension uses up only one. */
const GRACE_PERIOD_STEP_COUNT = 10;

export interface InterpreterOptions extends ClientDependencies {
  readonly generator: Generator;
  readonly pace: OperationPacer;
  readonly nodes: readonly NodeId[];
  /** The number of logical clients. */
  readonly concurrency: number;
  /** Chooses the node for each operation; by default clients are assigned to nodes round-robin. */
  readonly chooseNode?: ClientNodeChooser | undefined;
  /** After an abort no new operation starts, but operations in flight are awaited. */
  readonly signal: AbortSignal;
}

/**
 * Runs the generator's operations on logical clients until it is exhausted or `signal` aborts. It
 * uses only the clock that is passed in, so it is deterministic and also runs in a simulation.
 *
 * @returns the first unused process id
 * @throws any error of a client or the recorder, after all other clients have stopped;
 *   InvariantError if a client misses its deadline
 */
export async function runGeneratorOnClients(options: InterpreterOptions): Promise<number> {
  const { clock, nodes, concurrency, deadlineNs } = options;
  assert(concurrency > 0 && nodes.length > 0, 'a run needs at least one client and one node');
  const failed = new AbortController();
  const stop = AbortSignal.any([options.signal, failed.signal]);
  const done = new AbortController();
  const dispatcher = new OperationDispatcher(options.generator, clock, concurrency);
  if (stop.aborted) dispatcher.close();
  else stop.addEventListener('abort', () => dispatcher.close(), { once: true });
  const chooseNode = options.chooseNode ?? assignRoundRobin(nodes);
  const clients = Array.from({ length: concurrency }, (_, slot) => {
    return new LogicalClient(options, (one) => chooseNode(slot, one), slot, concurrency);
  });
  const working = clients.map(async (client, slot) => {
    try {
      await runClient(client, slot, dispatcher, { ...options, signal: stop });
    } catch (error) {
      failed.abort(error);
    }
  });
  const limitNs = deadlineNs + STUCK_CLIENT_GRACE_NS;
  const limit = enforceShutdownDeadline(limitNs, { clock, stop, done: done.signal });
  try {
    await Promise.race([Promise.all(working), limit]);
  } finally {
    done.abort();
  }
  // If several clients failed, this is the first error: `abort` keeps its first reason.
  if (failed.signal.aborted) throw failed.signal.reason;
  return Math.max(...clients.map((client) => client.process)) + 1;
}

async function runClient(
  client: LogicalClient,
  slot: number,
  dispatcher: OperationDispatcher,
  { pace, clock, pauseAfterFailNs, signal: stop }: InterpreterOptions,
): Promise<void> {
  await using owned = new AsyncDisposableStack();
  owned.use(client);
  for (;;) {
    const turnNs = await pace.waitForNextStart(stop);
    const { process } = client;
    // The dispatcher returns no operation after `stop` has aborted.
    const dispatched = await dispatcher.waitForNextOperation(slot, process);
    if (dispatched === undefined) return;
    const { invocation, heldUntilNs } = dispatched;
    if (heldUntilNs !== undefined) pace.postponeUntil(heldUntilNs);
    const intendedNs = turnNs === undefined ? undefined : Math.max(turnNs, heldUntilNs ?? 0);
    const completion = await client.perform(invocation, intendedNs);
    dispatcher.reportCompletion(process, invocation, completion);
    if (completion.type === 'fail') await clock.sleep(pauseAfterFailNs, stop);
  }
}

/** Rejects if `done` does not abort within the limit after `stop` has aborted. */
async function enforceShutdownDeadline(
  limitNs: number,
  { clock, stop, done }: { clock: Clock; stop: AbortSignal; done: AbortSignal },
): Promise<void> {
  await waitForAbort(AbortSignal.any([stop, done]));
  for (let i = 0; i < GRACE_PERIOD_STEP_COUNT; i++)
    await clock.sleep(limitNs / GRACE_PERIOD_STEP_COUNT, done);
  if (!done.aborted) throw new InvariantError('a client missed the deadline of its operation');
}

export async function waitForAbort(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  await new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
