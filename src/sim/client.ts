import type { Client, Completion, Invocation } from '../contracts/client.ts';
import { defined } from '../lib/assert.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';
import { type Call, toStoreCall } from '../raft/client/calls.ts';
import {
  type SingleRequestSender,
  type AttemptOutcome,
  outcomeToCompletion,
  SessionClient,
  type SessionAndSequence,
} from '../raft/client/session-client.ts';
import type { StoreResponse, ReadConsistencyLevel, Request } from '../raft/driver/requests.ts';
import type { SimNode } from './node.ts';
import type { RangeNs } from './profile.ts';
import type { Simulation } from './simulation.ts';

/** The options of a simulated client. See `ConnectOptions`. */
export interface ClientWorkloadOptions {
  readonly model: string;
  readonly inSessions: boolean;
  /** The fraction of reads that request lease consistency, from 0 (the default) to 1. */
  readonly leaseShare?: number;
}

export const REGISTER_CLIENT_OPTIONS: ClientWorkloadOptions = {
  model: 'cas-register',
  inSessions: false,
};

export interface SimClientOptions {
  readonly sim: Simulation;
  readonly node: SimNode;
  readonly latency: RangeNs;
  /** Draws the latency of each message. */
  readonly random: SeededRandomGenerator;
  /** The nodes to which a session client retries, in turn, when `node` does not respond. */
  readonly others: readonly SimNode[];
  readonly sessionExpiryMs: number | undefined;
}

export function connectSimClient(
  options: SimClientOptions,
  { model, inSessions, leaseShare = 0 }: ClientWorkloadOptions,
): Client {
  const { sim, sessionExpiryMs: expiryMs } = options;
  const choice = options.random.fork('read modes');
  const consistency = (): ReadConsistencyLevel =>
    leaseShare > 0 && choice.float() < leaseShare ? 'lease' : 'linearizable';
  const toCall = (invocation: Invocation): Call =>
    defined(
      toStoreCall(model, invocation),
      `the simulated store does not support ${invocation.f} for the ${model} model`,
    );
  const close = async (): Promise<void> => {};
  if (inSessions) {
    const attempt = makeRoundRobinSender(options, consistency);
    return new SessionClient({ model, toCall, attempt, clock: sim, expiryMs, close });
  }
  return {
    async invoke(invocation, deadlineNs): Promise<Completion> {
      const request = makeStoreRequest(toCall(invocation), undefined, consistency);
      const ended = await sendRequest(options, request, deadlineNs);
      return outcomeToCompletion(model, invocation, ended);
    },
    [Symbol.asyncDispose]: close,
  };
}

/** Sends a request to the first node, and each retry of it to the next node in turn. */
function makeRoundRobinSender(
  options: SimClientOptions,
  consistency: () => ReadConsistencyLevel,
): SingleRequestSender {
  const nodes = [options.node, ...options.others];
  let last: SessionAndSequence | undefined;
  let tries = 0;
  return (call, stamp, deadlineNs) => {
    const isRetry =
      stamp !== undefined && last?.id === stamp.id && last.sequence === stamp.sequence;
    tries = isRetry ? tries + 1 : 0;
    last = stamp;
    const node = defined(
      nodes[tries % nodes.length],
      'the client has no node to send its request to',
    );
    return sendRequest(
      { ...options, node },
      makeStoreRequest(call, stamp, consistency),
      deadlineNs,
    );
  };
}

function makeStoreRequest(
  call: Call,
  stamp: SessionAndSequence | undefined,
  consistency: () => ReadConsistencyLevel,
): Request {
  if (call.type === 'read') return { ...call, consistency: consistency() };
  // A client uses a new sequence number only after it has received all earlier responses.
  const session =
    stamp === undefined ? {} : { session: { ...stamp, acknowledged: stamp.sequence } };
  return { ...call, ...session };
}

/** Sends one request with simulated latency. The request or its response may be lost. */
function sendRequest(
  { sim, node, latency, random }: SimClientOptions,
  request: Request,
  deadlineNs: number,
): Promise<AttemptOutcome> {
  const travelNs = (): number => random.integer(latency.minNs, latency.maxNs);
  return new Promise((resolve) => {
    let isOpen = true;
    const complete = (attempted: AttemptOutcome): void => {
      if (!isOpen) return;
      isOpen = false;
      sim.requestMicrotaskDrain();
      resolve(attempted);
    };
    sim.scheduleAfter(deadlineNs, () => complete({ type: 'unknown', error: 'no answer in time' }));
    sim.scheduleAfter(travelNs(), () => {
      if (!isOpen) return;
      node.submitRequest(request, (reply) => {
        sim.scheduleAfter(travelNs(), () => {
          if (reply.type === 'lost')
            complete({ type: 'unknown', error: 'the connection was lost' });
          else complete(toAttemptOutcome(reply));
        });
      });
    });
  });
}

function toAttemptOutcome(answer: StoreResponse): AttemptOutcome {
  if (answer.type !== 'ok') return answer;
  const { value, applied, servedBy, term, appliedIndex } = answer;
  return { type: 'ok', value, applied, served: { servedBy, term, appliedIndex } };
}
