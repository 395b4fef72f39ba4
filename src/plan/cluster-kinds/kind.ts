import type { rerunInNamespaces } from '../../clusters/netns/enter.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Capability, Cluster } from '../../contracts/cluster.ts';
import type { UpgradeVersionPair } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { Nemesis, NemesisShape, PlannedFault } from '../../contracts/nemesis.ts';
import type { StorageModel } from '../../contracts/storage.ts';
import type { ConsistencyPromise, Target } from '../../contracts/target.ts';
import type { Manifest } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import type { RoundTrips } from '../../contracts/round-trips.ts';
import type { RunPurpose } from '../purpose.ts';

/** The properties of a cluster kind that are known without the options of a run. */
export interface ClusterKindSummary {
  /** The column of `gong nemeses`, the `cluster` of a manifest, and the value of `--cluster`. */
  readonly name: string;
  readonly about: string;
  /** False if the nodes outlive the run, so that all runs share them and their settings. */
  readonly startsNodes: boolean;
  readonly capabilities: ReadonlySet<Capability>;
  /** The reason for each `kind` or `kind:shape` that is unavailable despite the capabilities. */
  readonly unsupportedFaults?: ReadonlyMap<string, string>;
}

/** Where the nodes of a run are. Other code reads these members, and never tests for a name. */
export interface ClusterKind extends ClusterKindSummary {
  /** The option that selects the kind, for error messages. */
  readonly flag: string;
  /** True if the nodes run programs of this machine, in a data directory that the run provides. */
  readonly runsLocalPrograms: boolean;
  /** True if the user's files configure the nodes, even those of a built-in target. */
  readonly isUserConfigured?: boolean;
  /** See `ArrangedServices.settings`. */
  readonly impliedSettings?: Readonly<Record<string, string>> | undefined;
  /** See `ArrangedServices.awaitedSettings`. */
  readonly awaitedSettings?: Readonly<Record<string, string>> | undefined;
  /** True if all nodes have one address, so that each needs its own ports. */
  readonly sharesAddress?: boolean;
  /** True if `launch` applies `LaunchedSystem.roundTrips`. Other kinds refuse `--rtt`. */
  readonly hasRoundTrips?: boolean;
  /** True if runs in different processes cannot collide on a fixed port or path of the store. */
  readonly isolatesRuns?: boolean;
  /** True if a process can have only one such cluster at a time. */
  readonly isExclusive?: boolean;
  /** See `Target.isHeavy`. */
  readonly isHeavy?: boolean;
  /** Set if clock faults need `hasLibcClock`: the smallest step that Gong can then verify. */
  readonly libcClockStepNsMin?: number;
  /** Whether the store may hold the keys of an earlier run. By default, a user's target may. */
  readonly mayHaveKeys?: boolean;
  /** True if hunts, audits and nightly suites may not choose faults by themselves. */
  readonly injectsOnlyNamedFaults?: boolean;
  /** Undefined if `--nodes` chooses the number. */
  readonly nodeCount?: number;
  /** Returns the kind whose nodes are these servers. Absent if only the listed servers can be nodes. */
  readonly withDiscoveredNodes?: ((urls: readonly string[]) => ClusterKind) | undefined;
  /** Applies unless the target has its own limit. */
  readonly startTimeoutNs?: number;
  /** The roles of the services that are not nodes, from which a partition can cut the nodes off. */
  readonly serviceRoles?: readonly string[];
  /** Additions to the `config` of the manifest. */
  readonly recordedSettings?: Manifest['config'];
  /** The advice for an unsupported fault, if it is not to use Docker. */
  readonly unsupportedFaultFix?: string;
  /** Present if the clients reach the nodes only from a process in new namespaces. */
  readonly namespaces?: {
    readonly isInside: () => boolean;
    readonly rerun: typeof rerunInNamespaces;
  };
  /** Whether the kind injects this fault into a separate disk of each node, although they could share a directory. */
  hasOwnDisks?(nemesis: Nemesis, shape: NemesisShape): boolean;
  /** Returns the additions to `unsupportedFaults` on this machine. */
  probeUnsupportedFaults?(): readonly (readonly [string, string])[];
  /** Returns further additions, which only a container engine or the nodes can determine. */
  probeEngineLimits?(
    system: LaunchedSystem,
    print: (text: string) => void,
  ): Promise<readonly (readonly [string, string])[]>;
  /** By default, the nodes are n1, n2 and so on. */
  nameNodes?(count: number): readonly NodeId[];
  /** Replaces `--target` if the nodes speak the kind's own protocol. */
  loadTarget?(): Promise<{ target: Target; uncaughtError: () => Error | undefined }>;
  /** @throws UserError (`usage`) if the kind cannot start this target */
  requireTarget?(target: Target, isUserTarget: boolean): void;
  /** @throws UserError (`infrastructure`) if this machine lacks something that the kind needs */
  requireAvailable?(): Promise<void> | void;
  /** Describes the cluster in a plan. @param nodes - such as "3 etcd nodes" */
  describe(nodes: string, system: LaunchedSystem): string;
  /** Returns what Gong would run on the user's machines, as pairs of purpose and command. */
  listCommands?(): readonly (readonly [string, string])[];
  /** Starts the nodes, or connects to them. */
  launch(context: LaunchContext): Promise<Cluster>;
}

/** The part of `SystemUnderTest` that a cluster kind needs. */
export interface LaunchedSystem {
  readonly target: Target;
  readonly isUserTarget: boolean;
  readonly namedVersion?: string | undefined;
  readonly settings: Readonly<Record<string, string>>;
  readonly nodes: number;
  readonly spares: number;
  readonly basePort: number | undefined;
  readonly hasDirectLinks?: boolean;
  readonly roundTrips: RoundTrips | undefined;
  readonly storageModel: StorageModel;
  readonly checksSetup: boolean;
}

/** The part of `RunPlan` that a cluster kind needs. */
export interface LaunchPlan {
  readonly purpose: RunPurpose;
  readonly seed: string;
  readonly system: LaunchedSystem;
  readonly rules: { readonly maxDiskBytes: number | undefined };
  readonly faults: {
    readonly planned: readonly PlannedFault[];
    readonly versions: UpgradeVersionPair | undefined;
  };
  readonly workloads: readonly { readonly promise: ConsistencyPromise }[];
}

export interface LaunchContext {
  readonly plan: LaunchPlan;
  /** The nemeses of the plan and the audit. */
  readonly faults: readonly Nemesis[];
  /** The capabilities that those faults need. */
  readonly uses: ReadonlySet<Capability>;
  readonly paths: RunPaths;
  /** Undefined unless the kind has `runsLocalPrograms`. */
  readonly dataDir: string | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Prints a message about a slow step, such as an image build. */
  readonly print: (text: string) => void;
  /** Returns whether the background checker has found a violation. */
  readonly hasViolation: () => boolean;
}
