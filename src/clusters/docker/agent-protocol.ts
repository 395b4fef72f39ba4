import type { LinkRequest, SupervisorResult, ResultOfRequest } from '../local/protocol.ts';

/** Messages between the harness and a pod's agent, as JSON lines on its stdin and stdout. */

/** The port on which each agent accepts reachability probes from other pods. */
export const PROBE_PORT = 7_299;
/** The agent's user id. Connections of all other users are redirected to the proxies. */
export const AGENT_UID = 7_299;

/** Finds the reachable hosts. The agent responds once all are reachable, or after `limitMs`. */
export interface ReachabilityRequest {
  readonly type: 'reach';
  readonly hosts: readonly string[];
  readonly limitMs: number;
}

export type AgentRequest = LinkRequest | ReachabilityRequest;

export type AgentResultOf<R extends AgentRequest> = R extends ReachabilityRequest
  ? readonly string[]
  : R extends LinkRequest
    ? ResultOfRequest<R>
    : never;

export type AgentResult = SupervisorResult | readonly string[];

export interface AgentRequestMessage {
  readonly id: number;
  readonly request: AgentRequest;
}

export type AgentResponseMessage =
  /** A message with id 0 announces that the agent is ready. */
  | { readonly id: number; readonly result: AgentResult }
  | { readonly id: number; readonly failure: string };
