/**
 * A plug-in that adds one kind of fault (clock, disk, network, resource) to pods.
 *
 * A feature is opened before any container is created, and only if the plan uses one of its
 * capabilities. It may add directories and variables to each node's container, and then provides
 * controls for the cluster.
 *
 * Its Docker resources must carry the cluster's labels, by which they are removed at the end, even
 * if this process is killed. Register a new feature in `ALL_POD_FEATURES`.
 */
import type { Capability, Cluster } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { DockerEngineConnection } from './engine.ts';
import type { PodProcessManager } from './pods.ts';

export interface PodFaultPlugin {
  readonly capabilities: readonly Capability[];
  open(context: ClusterSetupContext): Promise<ActivePodFaultPlugin>;
}

/** The cluster information that is available before the pods are created. */
export interface ClusterSetupContext {
  readonly engine: DockerEngineConnection;
  readonly nodes: readonly NodeId[];
  readonly peerPort: number;
  /** See `DockerClusterOptions.filtersPackets`. */
  readonly filtersPackets: boolean;
  /** The name prefix for all Docker resources of this cluster. */
  readonly name: string;
  /** The labels for all Docker resources of this cluster. */
  readonly labels: Record<string, string>;
  /** Returns the name of the volume that holds a node's data. */
  volumeOf(node: NodeId): string;
  /** Returns the id of the named image, building the image if necessary. */
  resolveImageId(name: string): Promise<string>;
}

export interface ActivePodFaultPlugin {
  /** Directories that are shared between a pod's shell and its node. */
  readonly shared?: readonly string[];
  /** Additional environment variables of each node, as `NAME=VALUE`. */
  readonly env?: readonly string[];
  /** Called once, after all pods are created and before any node starts. */
  createControls(pods: PodProcessManager): Promise<Partial<Cluster>>;
}
