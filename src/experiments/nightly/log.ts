import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import type { TestedProgram } from '../../results/program.ts';
import type { RunSites } from '../../results/storage-coverage.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { defined } from '../../lib/assert.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { ReplayOutcome } from '../hunt/replay.ts';
import type { TrialCounts } from '../hunt/result.ts';
import type { TrialFault } from '../hunt/schedules.ts';
import type { FaultSubset, ReproductionCounts } from '../hunt/shrink.ts';
import type { TurnRecord } from '../hunt/turn-record.ts';
import type { ReplayFile } from '../../plan/replay-file.ts';
import type { Commit } from './commit.ts';
import type { NamedFailure } from '../outcome/failure-name.ts';
import type { Recurrence } from '../outcome/recurrence.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import type { FailureKind } from '../../results/finding.ts';

const STORE_UNTESTED_EXIT_CODES: ReadonlySet<number | null> = new Set([
  null,
  EXIT.usage,
  EXIT.bug,
  EXIT.infrastructure,
]);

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
  /** The violations that `--expect` covers. */
  readonly excused?: readonly {
    readonly kind: AnomalyKind;
    readonly count: number;
    readonly excuse?: string | undefined;
  }[];
  /** The name of the target that was abandoned after this run. */
  readonly abandoned?: string;
  readonly sentence?: string | undefined;
  readonly diagnosis?: NamedFailure['diagnosis'];
  readonly place?: readonly string[];
  /** For a repeat: its faults in words. Older logs lack the next three fields. */
  readonly attempt?: string;
  readonly faultSubset?: FaultSubset;
  readonly recurrence?: Recurrence;
  /** A finding of another kind than the one that the repeat tried to reproduce. */
  readonly otherFinding?: NamedFailure;
  /** Whether a signal or an error ended the run while the store was not serving. */
  readonly hasOutage?: boolean;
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
  /** For a merged nightly run: its original name on the shard's machine. */
  readonly shardNight?: string;
}

/** Records a merge. From this line on, the shards' runs belong to the merged nightly run. */
export interface ShardMergeEntry {
  readonly type: 'merged';
  readonly night: string;
  readonly shards: readonly string[];
}

export type NightlyLogLine = LoggedRun | LoggedReplay | NightlyStartOrEndEntry | ShardMergeEntry;

export function isMark(line: NightlyLogLine): line is NightlyStartOrEndEntry {
  return line.type === 'begin' || line.type === 'end';
}

/**
 * The append-only log of all nightly runs, with one line per finished run. A line torn by a kill is
 * ignored, so that run counts as not done.
 */
export class NightlyLog {
  readonly #path: string;
  readonly #lines: NightlyLogLine[] = [];
  /** The positions of the lines of each nightly run, so that a merge need not visit the others. */
  readonly #positions = new Map<string, number[]>();
  #isTorn: boolean;

  constructor(path: string) {
    this.#path = path;
    const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
    this.#isTorn = text !== '' && !text.endsWith('\n');
    for (const line of text.split('\n').flatMap(parseLogLine)) this.#remember(line);
    for (const line of this.#lines) if (line.type === 'merged') this.#applyShardMerge(line);
  }

  get runs(): readonly LoggedRun[] {
    return this.#lines.filter((line) => line.type === 'run');
  }

  get marks(): readonly NightlyStartOrEndEntry[] {
    return this.#lines.filter(isMark);
  }

  get replays(): readonly LoggedReplay[] {
    return this.#lines.filter((line) => line.type === 'replay');
  }

  /** Appends other machines' logs, without duplicates. @throws UserError GONG-E041 */
  importLogs(others: readonly string[]): void {
    const known = new Set(readTextLines(this.#path));
    for (const line of others.flatMap(readTextLines)) {
      if (known.has(line)) continue;
      known.add(line);
      for (const read of parseLogLine(line)) this.add(read);
    }
  }

  /** @throws UserError GONG-E041 if the write fails; the line still stays in memory */
  add(line: NightlyLogLine): void {
    this.#remember(line);
    if (line.type === 'merged') this.#applyShardMerge(line);
    try {
      appendFileSync(this.#path, `${this.#isTorn ? '\n' : ''}${JSON.stringify(line)}\n`);
    } catch (cause) {
      throw makeFileWriteError(this.#path, cause);
    }
    this.#isTorn = false;
  }

  #remember(line: NightlyLogLine): void {
    if (line.type !== 'merged')
      getOrCreate(this.#positions, line.night, () => []).push(this.#lines.length);
    this.#lines.push(line);
  }

  #applyShardMerge({ night, shards }: ShardMergeEntry): void {
    const moved = [...new Set(shards)].flatMap((shard) => this.#positions.get(shard) ?? []);
    for (const shard of shards) this.#positions.delete(shard);
    for (const position of moved) {
      const line = defined(this.#lines[position], 'the log has no such line');
      // A killed shard must not be resumed, because its results are already published.
      this.#lines[position] = isMark(line)
        ? { ...line, type: 'end', night, shardNight: line.night }
        : { ...line, night };
      getOrCreate(this.#positions, night, () => []).push(position);
    }
  }
}

/** Returns the lines of a log as written, without applying merges. A missing log has no lines. */
export function readLogLines(path: string): readonly NightlyLogLine[] {
  return readTextLines(path).flatMap(parseLogLine);
}

function readTextLines(path: string): readonly string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
}

/** Checks only the fields that every line of every released version has. */
const LOG_LINE_SCHEMA = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['run', 'begin', 'end', 'merged']), night: z.string() }),
  z.object({
    type: z.literal('replay'),
    night: z.string(),
    content: z.object({ options: z.object({}) }),
  }),
]);

function parseLogLine(line: string): readonly NightlyLogLine[] {
  try {
    const parsed: unknown = JSON.parse(line);
    return LOG_LINE_SCHEMA.safeParse(parsed).success ? [parsed as NightlyLogLine] : [];
  } catch {
    return [];
  }
}

/** Returns true if a run got far enough to test the store. `exit` is null if the run was killed. */
export function didRunTestStore(exit: number | null): boolean {
  return !STORE_UNTESTED_EXIT_CODES.has(exit);
}

/** Returns true if a search has passed, and so says that the store had no finding. */
export function hasTestedStore({ purpose, exit, hunt }: LoggedRun): boolean {
  return (
    purpose === 'search' && exit === EXIT.pass && (hunt === undefined || hunt.trials.passed > 0)
  );
}

/** Returns true for the exit codes that indicate a bug in the store: a violation or a node crash. */
export function isViolationOrCrashExit(exit: number | null): boolean {
  return exit === EXIT.violation || exit === EXIT.nodeCrashed;
}
