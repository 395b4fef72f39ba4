import type { UnexpectedExit } from '../../contracts/cluster.ts';
import { trimTrailingSlashes } from '../../lib/endpoint.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { WatchedShell } from './watched-shell.ts';

/** A node of `--endpoints`, and its entry in `--ssh`, `--pods` or `--containers`. */
export interface RemoteNodeName {
  readonly node: NodeId;
  readonly name: string;
  readonly url: string;
}

export type ExitStatus = Pick<UnexpectedExit, 'code' | 'signal'>;
export const UNKNOWN_EXIT: ExitStatus = { code: null, signal: null };

/** Restores the neighbours of a node where it can, and describes each one that still does not run. */
export type NeighbourCheck = () => Promise<readonly string[]>;

/** What a connection has found out about its node. */
export interface NodeConnection {
  /** Runs in the network namespace of the node. */
  readonly shell: WatchedShell;
  /** The endpoint, with the node's current address and port. */
  readonly url: string;
  /** The address from which the node sees Gong's connection, if that uses the node's network. */
  readonly callerAddress?: string | undefined;
  /** The ports of the Docker host that lead to the node. */
  readonly publishedPorts?: readonly string[];
  /** The reason why each of these faults is impossible, if it is. */
  readonly refusals: { readonly kill?: string | undefined; readonly pause?: string | undefined };
}

/** One way to reach one node. Its methods are never called concurrently. */
export interface NodeAccess {
  /** True if a kill ends the network namespace, so that a restarted node needs a new connection. */
  readonly losesNetwork: boolean;
  /** The time between two checks of the process and its log. */
  readonly pollIntervalMs: number;
  /** Differs after each restart. Undefined if the way cannot identify the process. */
  readonly pid: number | undefined;
  /** The caller owns the shell, also if the promise rejects. */
  connect(own: (shell: WatchedShell) => void): Promise<NodeConnection>;
  /** Records the units or containers that run beside the node. Called once, before any fault. */
  guardNeighbours(): Promise<NeighbourCheck>;
  /** Arms the watchdog first, unless the node restarts by itself. */
  kill(): Promise<void>;
  start(): Promise<void>;
  /** After an exit: returns whether somebody else has started the node, and then follows its new process. */
  findRestart(): Promise<boolean>;
  /** Arms the watchdog first. */
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Returns undefined while the process of the last connection or start is running. */
  findExit(): Promise<ExitStatus | undefined>;
  /** Returns the output since the previous call, or since the first connection. */
  readLog(): Promise<string>;
}

/** One of `--ssh`, `--pods` and `--containers`, with its options. */
export interface RemoteWay {
  readonly nodes: readonly RemoteNodeName[];
  /** Returns the commands that reach a node and control its process, as pairs of purpose and text. */
  listCommands(node: RemoteNodeName): readonly (readonly [string, string])[];
  createAccess(node: RemoteNodeName, context: AccessContext): NodeAccess;
}

export interface AccessContext {
  /** Whether the run may kill or pause nodes. */
  readonly usesProcesses: boolean;
  /** The longest planned pause, or 0. */
  readonly pauseNsMax: number;
  /** Prints a message about a slow step, such as an image build. */
  readonly print: (text: string) => void;
}

/** Returns the URL with another host or port, and otherwise as the user wrote it. */
export function replaceInUrl(url: string, part: 'hostname' | 'port', value: string): string {
  const changed = new URL(url);
  if (changed[part] === value) return url;
  changed[part] = value;
  return trimTrailingSlashes(changed.href);
}
