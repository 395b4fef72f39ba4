import type { CyclicSubgraph } from './cyclic-subgraph.ts';
import type { DependencyEdges } from './edges.ts';
import type { EdgeCauseResolver } from './find-cycles.ts';
import type { Level } from './levels.ts';
import type { SearchStepBudget } from './search/order-writes.ts';
import type { WriteOrderProblem } from './search/problem.ts';
import type { Task } from './task.ts';
import type { KeyVersions } from './tolerance/version-orders.ts';
import type { ReadSources } from './visibility/sources.ts';

/** The result of dependency inference, on lists or on registers. */
export interface InferredDependencies {
  /** The dependencies that hold in every write order. */
  readonly edges: DependencyEdges;
  /** The cyclic subgraph of the known dependencies. */
  readonly core: CyclicSubgraph | undefined;
  readonly stepOf: EdgeCauseResolver;
  readonly findReadSources: () => Task<ReadSources>;
  readonly collectVersions: () => Task<readonly KeyVersions[]>;
  /** The writes whose unknown order may create further cycles. */
  readonly problem: WriteOrderProblem | undefined;
  /** Returns true if cycle detection on the known dependencies may leave a level undecided. */
  readonly needsSearch: (level: Level) => boolean;
  /** Decides such a level by searching for a write order, or records why it could not. */
  readonly search: (level: Level, limit: SearchStepBudget) => Task;
  /** Adds examples that no verdict depends on. It runs last. */
  readonly addExamples?: () => Task;
}
