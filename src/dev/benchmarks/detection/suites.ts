import path from 'node:path';
import { DEFECTS } from '../../../raft/defects/index.ts';
import {
  buildGoQuorumStore,
  buildGoRaftStore,
  buildGoShardStore,
  buildGoTxnStore,
  GO_QUORUM_TARGET,
  GO_RAFT_DIR,
  GO_RAFT_TARGET,
  GO_SHARD_TARGET,
  GO_TXN_TARGET,
} from '../../acceptance/own-stores.ts';
import goQuorumBugs from '../../acceptance/testdata/stores/goquorum/bugs.json' with { type: 'json' };
import goQuorumLateBugs from '../../acceptance/testdata/stores/goquorum/late-bugs.json' with { type: 'json' };
import goRaftBugs from '../../acceptance/testdata/stores/goraft/bugs.json' with { type: 'json' };
import goShardBugs from '../../acceptance/testdata/stores/goshard/bugs.json' with { type: 'json' };
import goTxnBugs from '../../acceptance/testdata/stores/gotxn/names.json' with { type: 'json' };

/** A set of bugs, each of which gets one hunt for each seed. */
export interface DetectionSuite {
  readonly name: string;
  readonly bugs: readonly string[];
  readonly budget: string;
  readonly seeds: number;
  /** The mean number of bugs that the hunts of a seed must find. */
  readonly foundMin: number;
  /** Builds the store in a directory, and returns the environment of its target. */
  readonly build: (directory: string, id: string) => Promise<NodeJS.ProcessEnv>;
  /** Whether the nodes log each time that their bug takes effect. A finding counts only then. */
  readonly logsBugs: boolean;
  /** Returns the flags that plant the bug. */
  readonly plant: (bug: string) => readonly string[];
}

function defineGoRaftSuite(name: string, areas: readonly string[], ...flags: readonly string[]) {
  return {
    name,
    bugs: goRaftBugs.filter(({ area }) => areas.includes(area)).map((bug) => bug.name),
    budget: '60s',
    seeds: 2,
    build: async (directory: string, id: string) => ({
      GORAFT_PROGRAM: await buildGoRaftStore(directory, id),
    }),
    logsBugs: true,
    plant: (bug: string) => ['--target', GO_RAFT_TARGET, '--set', `bug=${bug}`, ...flags],
  } as const;
}

function defineGoShardSuite(name: string, isLate: boolean, foundMin: number): DetectionSuite {
  return {
    name,
    bugs: goShardBugs.filter(({ late }) => late === isLate).map((bug) => bug.name),
    budget: '60s',
    seeds: 2,
    foundMin,
    build: async (directory, id) => ({ GOSHARD_PROGRAM: await buildGoShardStore(directory, id) }),
    logsBugs: true,
    plant: (bug) => ['--target', GO_SHARD_TARGET, '--set', `bug=${bug}`],
  };
}

function defineGoQuorumSuite(
  name: string,
  bugs: readonly { readonly name: string }[],
  foundMin: number,
): DetectionSuite {
  return {
    name,
    bugs: bugs.map((bug) => bug.name),
    budget: '90s',
    seeds: 2,
    foundMin,
    build: async (directory, id) => ({ GOQUORUM_PROGRAM: await buildGoQuorumStore(directory, id) }),
    logsBugs: true,
    plant: (bug) => ['--target', GO_QUORUM_TARGET, '--set', `bug=${bug}`],
  };
}

function defineGoTxnSuite(name: string, bugs: readonly string[], foundMin: number): DetectionSuite {
  return {
    name,
    bugs,
    budget: '90s',
    seeds: 2,
    foundMin,
    build: async (directory, id) => ({ GOTXN_PROGRAM: await buildGoTxnStore(directory, id) }),
    logsBugs: true,
    plant: (bug) => ['--target', GO_TXN_TARGET, '--set', `bug=${bug}`],
  };
}

export const DETECTION_SUITES: readonly DetectionSuite[] = [
  defineGoQuorumSuite('go-quorum', goQuorumBugs, 5),
  // Like those of `go-shard-late`, these bugs must not be used to tune the hunt.
  defineGoQuorumSuite('go-quorum-late', goQuorumLateBugs, 3),
  defineGoShardSuite('go-shard', false, 6),
  // These bugs test the hunt on unseen faults, so they must not be used to tune it.
  defineGoShardSuite('go-shard-late', true, 4),
  defineGoTxnSuite('go-txn', goTxnBugs.early, 4),
  // These bugs must not be used to tune the hunt either.
  defineGoTxnSuite('go-txn-late', goTxnBugs.late, 2),
  { ...defineGoRaftSuite('go-protocol', ['protocol', 'snapshot']), foundMin: 7 },
  // Two of these bugs cannot lose data on ext4.
  {
    ...defineGoRaftSuite('go-storage', ['storage'], '--storage-model', 'posix'),
    foundMin: 5,
  },
  // The documented weakness of this target would excuse the lost writes of this bug in a trial with a kill.
  {
    ...defineGoRaftSuite('go-excused', []),
    bugs: ['commit-beyond-match'],
    budget: '2m',
    seeds: 1,
    foundMin: 1,
    plant: (bug) => ['--target', path.join(GO_RAFT_DIR, 'weak-target.ts'), '--set', `bug=${bug}`],
  },
  {
    name: 'reference',
    bugs: [...DEFECTS.keys()],
    budget: '2m',
    seeds: 1,
    foundMin: 22,
    build: async () => ({}),
    logsBugs: false,
    plant: (bug) => ['--defect', bug],
  },
];
