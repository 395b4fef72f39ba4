/** The lines of a nightly log, which travels between machines, caches and versions of Gong. */
import { z } from 'zod';
import { usageError } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { REPRODUCTION_RUNS_MAX } from '../../plan/replay-file.ts';
import { isRecord, tryParseJson } from '../../targets/responses.ts';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import type { TestedProgram } from '../../results/program.ts';
import type { RunSites } from '../../results/storage-coverage.ts';
import type { Overdue } from '../run/deadline.ts';
import type { ReplayOutcome } from '../hunt/replay.ts';
import type { TrialCounts } from '../hunt/result.ts';
import type { TrialFault } from '../hunt/schedules.ts';
import type { FaultSubset, ReproductionCounts } from '../hunt/shrink.ts';
import type { TurnRecord } from '../hunt/turn-record.ts';
import type { ReplayFile } from '../../plan/replay-file.ts';
import type { Commit } from './commit.ts';
import type { Durability } from '../outcome/durability.ts';
import { DURABILITY_SCHEMA } from '../outcome/stored-outcome.ts';
import type { ExcusedAnomalyCount } from '../outcome/outcome.ts';
import type { NamedFailure } from '../outcome/failure-name.ts';
import type { Recurrence } from '../outcome/recurrence.ts';
import type { FailureKind } from '../../results/finding.ts';

export type TestedProgramWithTarget = TestedProgram & { readonly target: string };

export interface LoggedRun {
  readonly type: 'run';
  /** The directory name of the nightly run. */
  readonly night: string;
  readonly cell: string;
  readonly seed: string;
  /**
   * `search` looks for bugs, `repeat` tries to reproduce a finding with fewer faults, `replay` repeats
   * the finding of an earlier nightly run, and `control` is a self-test with a planted bug.
   */
  readonly purpose: 'search' | 'repeat' | 'replay' | 'control';
  /** The end time, in ISO 8601 format. */
  readonly at: string;
  readonly seconds: number;
  /** Null if the run reported no exit code. */
  readonly exit: number | null;
  /** For a repeat or a replay: the finding that it tried to reproduce. */
  readonly finding?: string;
  /** The most serious kind of violation that `--expect` does not cover. */
  readonly anomaly?: AnomalyKind;
  /** The kind of the finding: the cause of `anomaly`, if the run shows it. Older logs lack it. */
  readonly kind?: FailureKind | undefined;
  /** The violations that `--expect` or a documented weakness covers. */
  readonly excused?: readonly ExcusedAnomalyCount[];
  readonly durability?: Durability;
  /** The name of the target that was abandoned after this run. */
  readonly abandoned?: string;
  readonly sentence?: string | undefined;
  readonly diagnosis?: NamedFailure['diagnosis'];
  readonly place?: readonly string[];
  readonly priorFaults?: NamedFailure['priorFaults'];
  /** For a repeat or a replay: the id of the failure that it derives from. Older logs lack it. */
  readonly origin?: string | undefined;
  /** For a repeat: its faults in words. Older logs lack the next three fields. */
  readonly attempt?: string;
  readonly faultSubset?: FaultSubset;
  readonly recurrence?: Recurrence;
  /** A finding of another kind than the one that the repeat tried to reproduce. */
  readonly otherFinding?: NamedFailure;
  /** Whether a signal or an error ended the run while the store was not serving. */
  readonly hasOutage?: boolean;
  /** Present if the run, or a trial of the hunt, has missed its deadline. */
  readonly overdue?: Overdue | undefined;
  readonly plantedBug?: string;
  readonly plantedIn?: 'client' | 'node' | 'simulator';
  /** For a self-test: true if `--expect` excused all of its violations. */
  readonly isMasked?: boolean;
  /** For a self-test with a client bug: the name of the store's crash, if it crashed. */
  readonly crash?: string;
  readonly directory?: string;
  readonly program?: TestedProgramWithTarget;
  /** In the logs of 0.5.0 and earlier: the faults that the search drew. */
  readonly schedule?: readonly TrialFault[] | undefined;
  /** The number of injected faults of each kind. Absent in simulated runs and in older logs. */
  readonly faults?: Readonly<Record<string, number>>;
  /** The hashes of all cluster states that the run reached. */
  readonly states?: readonly string[];
  /** The storage sites and tested points of a run under the system call filter. */
  readonly storage?: RunSites | undefined;
  /** The time from a fault on the leader to the next election. */
  readonly failoverNs?: number | undefined;
  /** For a simulated run: the range of seeds to search, such as `1..10`. */
  readonly seeds?: string;
  /** For a simulated run: a hash of all events, which depends only on the seeds. */
  readonly digest?: string;
  /** For a simulated run with a finding: the command that reproduces it deterministically. */
  readonly again?: string;
  /** For a run with real processes: a digest of its target that is equal on all shards. */
  readonly build?: { readonly target: string; readonly digest: string };
  /** For a hunt. Each of its findings has a line of its own, without this field. */
  readonly hunt?: LoggedHunt;
  /** For a replay: its result. */
  readonly replayed?: ReplayOutcome;
  /** The result of `nameScope`, and the state of the user's repository. Older logs lack both. */
  readonly scope?: string | undefined;
  readonly commit?: Commit | undefined;
  /** A hash that changes when the target, its program or its settings change. */
  readonly version: string;
}

/** The names of everything that a hunt may use. */
export type HuntSubjects = Readonly<
  Record<'scenarios' | 'faults' | 'workloads', readonly string[]>
>;

export interface LoggedHunt {
  /** Without the passed trials that only look for races. */
  readonly trials: TrialCounts;
  readonly turns: TurnRecord | undefined;
  readonly subjects: HuntSubjects;
  /** The names of the run directories that the hunt has saved. */
  readonly kept: readonly string[];
}

/** The contents of a replay file. */
export interface ReplayContent extends Pick<ReplayFile, 'options' | 'terms'> {
  readonly kind?: FailureKind | undefined;
  readonly reproduction?: ReproductionCounts | null;
  readonly faults?: unknown;
}

/** The replay of a finding. A later line for the same finding replaces it. */
export interface LoggedReplay {
  readonly type: 'replay';
  readonly night: string;
  readonly at: string;
  readonly finding: string;
  readonly cell: string;
  /** The result of `digestCombination`. */
  readonly combination: string;
  readonly content: ReplayContent;
  /** The id of the failure that the replay derives from. Older logs lack it. */
  readonly origin?: string | undefined;
}

/** What git said about the commit of a nightly run. A shallow clone writes no such line. */
export interface LoggedAncestry {
  readonly type: 'ancestry';
  readonly night: string;
  readonly commit: string;
  /** Its ancestors among the commits of the log, without those that other such lines imply. */
  readonly ancestors: readonly string[];
}

/** The start or end of a nightly run. A run without an end mark can be resumed. */
export interface NightlyStartOrEndEntry {
  readonly type: 'begin' | 'end';
  readonly night: string;
  readonly suite: string;
  readonly shard: string;
  readonly at: string;
  /** For an `end` mark: the exit code. Logs of earlier versions lack it. */
  readonly exit?: number;
  /** For a `begin` mark: the state of the user's repository. Logs of earlier versions lack it. */
  readonly commit?: Commit | undefined;
  /** For a merged nightly run: its original name on the shard's machine. */
  readonly shardNight?: string;
}

/** Records a merge. From this line on, the shards' runs belong to the merged nightly run. */
export interface ShardMergeEntry {
  readonly type: 'merged';
  readonly night: string;
  readonly shards: readonly string[];
}

export type NightlyLogLine =
  | LoggedRun
  | LoggedReplay
  | LoggedAncestry
  | NightlyStartOrEndEntry
  | ShardMergeEntry;

const TEXT = z.string();
const TEXTS = z.array(TEXT).readonly();
const COUNT = z.int().min(0);
const TIME = TEXT.refine((text) => !Number.isNaN(Date.parse(text)), 'expected a date');
/** A directory below that of the log. The name of its suite may have a slash. */
const NIGHT = TEXT.max(4_096).refine(
  (text) => !/^\.?$|^\/|\0|(?:^|\/)\.\.(?:\/|$)/.test(text),
  'expected the name of a directory',
);
const RUN_COUNT = COUNT.max(REPRODUCTION_RUNS_MAX);
const DIAGNOSIS = z.object({
  name: TEXT,
  title: TEXT,
  summary: TEXT,
  typicalCause: TEXT.nullable(),
  lastFault: TEXT.optional(),
});
const FAILURE_DETAILS = {
  anomaly: TEXT,
  sentence: TEXT,
  diagnosis: DIAGNOSIS,
  place: TEXTS,
  priorFaults: TEXTS,
};

const RUN_DETAILS_SCHEMA = z.object({
  ...FAILURE_DETAILS,
  finding: TEXT,
  kind: TEXT,
  excused: z
    .array(
      z.object({
        kind: TEXT,
        count: COUNT,
        excuse: TEXT.optional(),
        operationShare: z.number().optional(),
      }),
    )
    .readonly(),
  durability: DURABILITY_SCHEMA,
  abandoned: TEXT,
  origin: TEXT,
  attempt: TEXT,
  faultSubset: z.array(COUNT).readonly(),
  recurrence: TEXT,
  otherFinding: z
    .object({ kind: TEXT, ...FAILURE_DETAILS })
    .partial()
    .extend({ finding: TEXT }),
  hasOutage: z.boolean(),
  overdue: z.object({ sentence: TEXT, mayHaveLeftFaults: z.boolean() }),
  plantedBug: TEXT,
  plantedIn: TEXT,
  isMasked: z.boolean(),
  crash: TEXT,
  directory: TEXT,
  program: z.object({ target: TEXT, name: TEXT, version: TEXT.nullish(), path: TEXT.nullish() }),
  schedule: z.array(z.object({ kind: TEXT, atNs: z.number(), durationNs: z.number() })).readonly(),
  faults: z.record(TEXT, COUNT),
  states: TEXTS,
  storage: z.object({ sites: TEXTS, points: z.record(TEXT, TEXTS) }),
  failoverNs: z.number().nullable(),
  seeds: TEXT,
  digest: TEXT,
  again: TEXT,
  build: z.object({ target: TEXT, digest: TEXT }),
  // The reader of `turns` drops an invalid record, because a hunt can start without one.
  hunt: z.object({
    trials: z.object({ passed: COUNT, failed: COUNT, inconclusive: COUNT }),
    subjects: z.object({ scenarios: TEXTS, faults: TEXTS, workloads: TEXTS }),
    kept: TEXTS,
  }),
  replayed: TEXT,
  scope: TEXT,
  commit: z.object({
    id: TEXT,
    hasChanges: z.boolean().nullish(),
    changes: TEXT.optional(),
    branch: TEXT.optional(),
    committedS: z.number().optional(),
  }),
});

const RUN_SCHEMA = RUN_DETAILS_SCHEMA.partial().extend({
  night: NIGHT,
  cell: TEXT,
  seed: TEXT,
  purpose: TEXT,
  at: TIME,
  seconds: z.number(),
  exit: z.int().nullable(),
  version: TEXT,
});

const REPLAY_SCHEMA = z.object({
  night: NIGHT,
  at: TIME,
  finding: TEXT,
  cell: TEXT,
  combination: TEXT,
  origin: TEXT.optional(),
  content: z.object({
    // The replay itself reports invalid options and faults.
    options: z.custom<object>(isRecord, 'expected an object'),
    kind: TEXT.optional(),
    terms: z.record(TEXT, z.object({ promise: TEXT })).optional(),
    reproduction: z
      .object({ runs: RUN_COUNT, failed: RUN_COUNT, otherFindings: RUN_COUNT.optional() })
      .refine(({ runs, failed }) => failed <= runs, 'expected no more failures than runs')
      .nullish(),
  }),
});

const MARK_SCHEMA = z.object({
  night: NIGHT,
  suite: TEXT,
  shard: TEXT,
  at: TIME,
  exit: z.int().optional(),
  commit: RUN_DETAILS_SCHEMA.shape.commit.optional(),
  shardNight: NIGHT.optional(),
});

/** Only the fields that every released version writes are required. Later versions may add fields and words. */
const SCHEMA_BY_TYPE: ReadonlyMap<unknown, z.ZodType> = new Map<unknown, z.ZodType>([
  ['run', RUN_SCHEMA satisfies Accepting<LoggedRun, typeof RUN_SCHEMA>],
  ['replay', REPLAY_SCHEMA satisfies Accepting<LoggedReplay, typeof REPLAY_SCHEMA>],
  ['ancestry', z.object({ night: NIGHT, commit: TEXT, ancestors: TEXTS })],
  ['begin', MARK_SCHEMA satisfies Accepting<NightlyStartOrEndEntry, typeof MARK_SCHEMA>],
  ['end', MARK_SCHEMA],
  ['merged', z.object({ night: NIGHT, shards: z.array(NIGHT) })],
]);

/** Does not compile if the schema would refuse a line that the type lets Gong write. */
type Accepting<Line, Schema> = Line extends z.output<Schema> ? unknown : never;

/**
 * Returns undefined for a line that a kill has torn, and for a type that this version does not know.
 *
 * @throws UserError (`usage`, GONG-E368) for a malformed line, because it may hold an open finding
 */
export function parseLogLine(
  text: string,
  path: string,
  lineNumber: number,
): NightlyLogLine | undefined {
  const line = text === '' ? undefined : tryParseJson(text);
  if (!isRecord(line)) return undefined;
  const result = SCHEMA_BY_TYPE.get(line['type'])?.safeParse(line);
  if (result === undefined) return undefined;
  const [issue] = result.error?.issues ?? [];
  if (issue === undefined) return line as object as NightlyLogLine;
  throw usageError({
    code: 'GONG-E368',
    what: `${path}:${lineNumber}: the line of type ${String(line['type'])} is malformed`,
    why: escapeToOneLine(`${issue.path.join('.').slice(0, 200)}: ${issue.message}`),
    fix: 'correct or delete the line; if you delete the whole log, Gong forgets the findings of earlier nights',
  });
}
