import type { Client } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { findBatchWrites, toStoreCall } from '../../raft/client/calls.ts';
import { type AttemptOutcome, outcomeToCompletion } from '../../raft/client/session-client.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import { firstKeyOf, toRedisCommand, SUPPORTED_MODELS } from './commands.ts';
import { type Connection, type RequestResult, makeRemainingTimeGetter } from './connection.ts';
import { RedirectFollower, type RedirectTargets, type RoutedResult } from './redirects.ts';
import { isErrorReply } from './reply.ts';
import { writeShardedBatch } from './sharded-batch.ts';
import { guardWrite, REPLICA_REFUSAL, type WriteGuard } from './write-guard.ts';

const UNSUPPORTED_OP_ERROR_CONTEXT = {
  target: 'redis',
  code: 'GONG-E405',
  models: SUPPORTED_MODELS,
};

/** How a client reaches the servers. */
export interface ClientRouting extends RedirectTargets {
  /** True for a Redis Cluster, in which one command may name only keys of one slot. */
  readonly isSharded?: boolean;
  /** Returns the present protection of the client's own server. */
  readonly findGuard?: () => WriteGuard | undefined;
}

/** Creates a client of one server. Each write waits for `wait` replicas to confirm it. */
export function connectTo(
  url: string,
  { readMode, model }: ConnectOptions,
  wait: number = 0,
  routing: ClientRouting = { urls: undefined, names: new Map() },
): Client {
  const servers = new RedirectFollower(url, routing);
  return {
    async invoke(invocation, deadlineNs) {
      const call = SUPPORTED_MODELS.includes(model) ? toStoreCall(model, invocation) : undefined;
      const plain = call === undefined ? undefined : toRedisCommand(call, readMode);
      if (call === undefined || plain === undefined)
        throw unsupportedOperationError(invocation, model, UNSUPPORTED_OP_ERROR_CONTEXT);
      const leftNs = makeRemainingTimeGetter(deadlineNs);
      const batch =
        routing.isSharded === true && call.type === 'command' && findBatchWrites(call.command);
      if (batch) {
        const results = await writeShardedBatch(servers, batch, leftNs);
        return outcomeToCompletion(model, invocation, await confirmBatch(results, wait, leftNs));
      }
      // A read of the mode `primary` counts as a write, so that no replica serves it.
      const isLocalRead = plain[0] === 'GET';
      const guard = isLocalRead ? undefined : routing.findGuard?.();
      if (guard === 'refusal') return { type: 'fail', error: REPLICA_REFUSAL };
      const command = guard === 'script' ? guardWrite(plain) : plain;
      const route = servers.chooseRoute(firstKeyOf(plain), isLocalRead);
      let routed = { result: await route.connection.sendAndReadReply(command, deadlineNs), route };
      if (servers.needsAnotherServer(routed))
        routed = await servers.follow(command, routed, leftNs);
      const isCompared = call.type === 'command' && call.command.type === 'cas';
      const attempted = toAttemptOutcome(routed.result, isCompared);
      if (wait > 0 && call.type === 'command' && attempted.type === 'ok' && attempted.applied) {
        const error = await waitForReplicas(routed.route.connection, wait, leftNs());
        // The primary has applied the write, but a failover may lose it.
        if (error !== undefined) return { type: 'info', error };
      }
      const completion = outcomeToCompletion(model, invocation, attempted);
      const { servedBy } = routed.route;
      return servedBy === undefined || completion.type !== 'ok'
        ? completion
        : { ...completion, servedBy, isRedirected: true };
    },
    [Symbol.asyncDispose]: () => servers[Symbol.asyncDispose](),
  };
}

/** A batch is not atomic, so after an error, its other writes may have happened. */
async function confirmBatch(
  results: readonly RoutedResult[],
  wait: number,
  leftNs: () => number,
): Promise<AttemptOutcome> {
  for (const { result } of results) {
    const outcome = toAttemptOutcome(result, false);
    if (outcome.type !== 'ok') return { type: 'unknown', error: outcome.error };
  }
  for (const { connection } of new Set(wait === 0 ? [] : results.map(({ route }) => route))) {
    const error = await waitForReplicas(connection, wait, leftNs());
    if (error !== undefined) return { type: 'unknown', error };
  }
  return { type: 'ok', value: 'OK', applied: true, served: {} };
}

/** Returns an error unless enough replicas confirm. `WAIT` covers only its own socket's writes. */
async function waitForReplicas(
  connection: Connection,
  replicas: number,
  leftNs: number,
): Promise<string | undefined> {
  // Leave some time for the response. A timeout of 0 would mean no timeout.
  const timeoutMs = Math.max(1, Math.floor((0.8 * leftNs) / MILLISECOND));
  const waited = await connection.sendAndReadReply(
    ['WAIT', String(replicas), String(timeoutMs)],
    leftNs,
  );
  if (waited.type !== 'reply') return `WAIT: ${waited.error}`;
  const { reply } = waited;
  if (isErrorReply(reply)) return `WAIT: ${reply.refusal}`;
  if (typeof reply === 'number' && reply >= replicas) return undefined;
  return `WAIT: ${JSON.stringify(reply)} of ${replicas} replicas confirmed`;
}

/** @param isCompared - whether the reply is the result of a compare-and-set */
function toAttemptOutcome(exchange: RequestResult, isCompared: boolean): AttemptOutcome {
  if (exchange.type === 'never-sent') return { type: 'refused', error: exchange.error };
  if (exchange.type === 'maybe-sent') return { type: 'unknown', error: exchange.error };
  const { reply } = exchange;
  if (isErrorReply(reply)) {
    const { refusal: error } = reply;
    return { type: isDefiniteFailure(error) ? 'refused' : 'unknown', error };
  }
  // No command of this client returns an array.
  if (typeof reply === 'object' && reply !== null)
    return { type: 'unknown', error: 'unexpected array reply' };
  return { type: 'ok', value: reply, applied: !isCompared || reply === 1, served: {} };
}

/**
 * Error prefixes that prove that a command had no effect, each with its reason. After any other
 * error, including unknown ones, it may have had one. Source: `processCommand` in `server.c` of
 * Redis 7.0, which checks all of these before it runs a command.
 */
const DEFINITE_ERRORS: ReadonlySet<string> = new Set([
  'READONLY', // A replica rejects commands that might write.
  'LOADING', // A server that has just started loads its data first.
  'MASTERDOWN', // A replica that must not serve stale data has lost its primary.
  'NOREPLICAS', // The primary has fewer replicas than it requires.
  'MISCONF', // The server cannot persist data and rejects writes.
  'NOAUTH', // Authentication is checked first.
  'CLUSTERDOWN', // The slot has no owner, or the node cannot reach most primaries.
  'TRYAGAIN', // A migration has moved only some of the command's keys.
  'CROSSSLOT', // The command's keys belong to different slots.
  'MOVED', // The server does not know the address of the slot's owner.
  'ASK',
]);

/** Returns whether this error proves that the command had no effect. */
function isDefiniteFailure(refusal: string): boolean {
  return DEFINITE_ERRORS.has(refusal.split(' ')[0] ?? '');
}
