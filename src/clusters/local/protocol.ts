import type { LinkDelay, LinkNoise, LinkTraffic } from '../../contracts/cluster.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import type { ClockRequest, ClockResponse } from '../clock/protocol.ts';
import type { WatcherRequest, WatcherResponse, WatcherSetup } from '../storage/protocol.ts';

/** IPC messages between the harness and the supervisor. */

/** The address of all listeners. A local cluster's traffic never leaves the machine. */
export const HOST = '127.0.0.1';

/** A link proxy's configuration: the port that `from` connects to, and the peer port of `to`. */
export interface LinkSpec extends Link {
  readonly port: number;
  readonly targetPort: number;
  /** The host of `to`. The default is this machine. */
  readonly targetHost?: string;
  /** The round-trip time without faults. Each direction gets half of it. The default is 0. */
  readonly roundTripNs?: number;
}

/** The configuration of the shared SOCKS proxy (see `LinkSocksProxy`). */
export interface SocksProxySpec {
  readonly port: number;
  /** The node behind each advertised address. */
  readonly hosts: readonly { readonly host: string; readonly node: NodeId }[];
}

export type LinkFault =
  | { readonly type: 'cut' }
  | { readonly type: 'slow'; readonly delay: LinkDelay }
  | { readonly type: 'noise'; readonly noise: LinkNoise }
  | { readonly type: 'throttle'; readonly bytesPerSecond: number }
  | { readonly type: 'reset-every' | 'lose-responses'; readonly everyNs: number };

/** A request to the process that runs the link proxies. */
export type LinkRequest =
  /** Opens the proxies. This must be the first request. */
  | {
      readonly type: 'open';
      readonly links: readonly LinkSpec[];
      readonly dialer?: SocksProxySpec;
    }
  /** `fault` is an id that the harness chooses and later passes to `heal`. */
  | (LinkFault & { readonly fault: number; readonly links: readonly Link[] })
  | { readonly type: 'heal'; readonly fault: number }
  | { readonly type: 'heal-all' }
  | { readonly type: 'reset'; readonly links: readonly Link[] }
  | { readonly type: 'traffic'; readonly link: Link };

export type SupervisorRequest =
  | LinkRequest
  | {
      readonly type: 'start';
      readonly node: NodeId;
      readonly spec: LaunchSpec;
      readonly logFile: string;
    }
  /** Starts the watcher of file operations. This request must precede the start of any node. */
  | { readonly type: 'watch'; readonly setup: WatcherSetup }
  | { readonly type: 'storage'; readonly request: WatcherRequest }
  /** Starts the tracer of clocks. This request must precede the start of any node. */
  | { readonly type: 'trace'; readonly logFile: string }
  | ({ readonly type: 'clocks' } & ClockRequest)
  | { readonly type: 'kill' | 'pause' | 'resume'; readonly node: NodeId }
  /** See `WatchedCluster.halt`. */
  | { readonly type: 'halt'; readonly nodes: readonly NodeId[] }
  /** Stops one node with SIGTERM. The result is whether the node exited gracefully. */
  | { readonly type: 'end'; readonly node: NodeId; readonly graceMs: number }
  /** Stops all nodes and then the proxies. The supervisor exits after responding. */
  | { readonly type: 'stop'; readonly graceMs: number };

/** The result type of a request. */
export type ResultOfRequest<R extends SupervisorRequest> = R extends { readonly type: 'traffic' }
  ? LinkTraffic
  : R extends { readonly type: 'reset' }
    ? number
    : R extends { readonly type: 'end' }
      ? boolean
      : R extends { readonly type: 'storage' }
        ? WatcherResponse
        : R extends { readonly type: 'clocks' }
          ? ClockResponse
          : null;

export type SupervisorResult =
  | LinkTraffic
  | WatcherResponse
  | ClockResponse
  | number
  | boolean
  | null;

export interface SupervisorRequestMessage {
  readonly id: number;
  readonly request: SupervisorRequest;
}

/** A serialized error. `errno` and `port` are set for system errors. */
export interface SerializedError {
  readonly message: string;
  readonly errno?: string;
  readonly port?: number;
}

/** A start or exit of a node process. Events are delivered in order. */
export type NodeProcessEvent =
  | {
      readonly type: 'spawned';
      readonly node: NodeId;
      readonly pid: number;
      readonly mark?: string | undefined;
    }
  | {
      readonly type: 'exited';
      readonly node: NodeId;
      readonly pid: number;
      readonly code: number | null;
      readonly signal: string | null;
      /** True when a `kill`, `end` or `stop` request caused the exit. */
      readonly isExpected: boolean;
      /** The node's last log lines, if the exit was unexpected. */
      readonly lastLines: readonly string[];
      /** See `UnexpectedExit.mayBeInterrupted`. */
      readonly mayBeInterrupted?: true;
      readonly hasTracerEnded?: true;
    };

export type SupervisorMessage =
  /** The supervisor accepts requests and will clean up if the harness dies. */
  | { readonly type: 'ready' }
  | { readonly type: 'done'; readonly id: number; readonly result: SupervisorResult }
  | { readonly type: 'failed'; readonly id: number; readonly failure: SerializedError }
  | NodeProcessEvent;
