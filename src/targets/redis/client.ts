import type { Client } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { toStoreCall } from '../../raft/client/calls.ts';
import { type AttemptOutcome, outcomeToCompletion } from '../../raft/client/session-client.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import { toRedisCommand, SUPPORTED_MODELS } from './commands.ts';
import { type Connection, type RequestResult, makeRemainingTimeGetter } from './connection.ts';
import { matchRedirect, RedirectFollower, type RedirectTargets } from './redirects.ts';
import { isErrorReply } from './reply.ts';

const UNSUPPORTED_OP_ERROR_CONTEXT = {
  target: 'redis',
  code: 'GONG-E405',
  models: SUPPORTED_MODELS,
};

/** Creates a client of one server. Each write waits for `wait` replicas to confirm it. */
export function connectTo(
  url: string,
  { readMode, model }: ConnectOptions,
  wait: number = 0,
  targets: RedirectTargets = { urls: undefined, names: new Map() },
): Client {
  const servers = new RedirectFollower(url, targets);
  return {
    async invoke(invocation, deadlineNs) {
      const call = SUPPORTED_MODELS.includes(model) ? toStoreCall(model, invocation) : undefined;
      const command = call === undefined ? undefined : toRedisCommand(call, readMode);
      if (call === undefined || command === undefined)
        throw unsupportedOperationError(invocation, model, UNSUPPORTED_OP_ERROR_CONTEXT);
      const isCompared = call.type === 'command' && call.command.type === 'cas';
      const leftNs = makeRemainingTimeGetter(deadlineNs);
      const first = await servers.home.sendAndReadReply(command, deadlineNs);
      const routed = matchRedirect(first) && (await servers.follow(command, first, leftNs));
      const attempted = toAttemptOutcome(routed?.result ?? first, isCompared);
      if (wait > 0 && call.type === 'command' && attempted.type === 'ok' && attempted.applied) {
        const error = await waitForReplicas(routed?.connection ?? servers.home, wait, leftNs());
        // The primary has applied the write, but a failover may lose it.
        if (error !== undefined) return { type: 'info', error };
      }
      const completion = outcomeToCompletion(model, invocation, attempted);
      const servedBy = routed?.servedBy;
      return servedBy === undefined || completion.type !== 'ok'
        ? completion
        : { ...completion, servedBy, isRedirected: true };
    },
    [Symbol.asyncDispose]: () => servers[Symbol.asyncDispose](),
  };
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
