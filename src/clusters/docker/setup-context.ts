import type { NodeId } from '../../contracts/names.ts';
import type { DockerEngineConnection } from './engine.ts';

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
