import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import type { TestedProgram } from '../../results/program.ts';
import { cannotWrite } from '../../results/write-error.ts';

/** A program, and the name of its target in the suite. */
export type TargetProgram = TestedProgram & { readonly target: string };

/** One run of a night, as all later nights know it. */
export interface PastRun {
  readonly type: 'run';
  /** Name of the night's directory. */
  readonly night: string;
  readonly cell: string;
  readonly seed: string;
  /**
   * `search`: what the night is for; `repeat`: whether a violation comes again, and with how few faults; `control`: a
   * planted bug that it must find.
   */
  readonly purpose: 'search' | 'repeat' | 'control';
  /** When it ended, ISO 8601. */
  readonly at: string;
  readonly seconds: number;
  /** Null: it did not say how it ended. */
  readonly exit: number | null;
  /** What it found, by the finding's name. */
  readonly finding?: string;
  /** The most serious kind of violation that `--expect` does not cover. */
  readonly anomaly?: AnomalyKind;
  /** The violations that `--expect` covers. */
  readonly excused?: readonly {
    readonly kind: AnomalyKind;
    readonly count: number;
    readonly excuse?: string | undefined;
  }[];
  /** The name of the target that was given up after this run. */
  readonly abandoned?: string;
  /** Why the run did not pass. */
  readonly sentence?: string;
  /** Of a repeat: which way to see the violation again it tried. */
  readonly attempt?: string;
  /** Of a control: the planted bug. */
  readonly plantedBug?: string;
  readonly plantedIn?: 'client' | 'node' | 'simulator';
  /** Of a control: `--expect` excused all of its violations. */
  readonly isMasked?: boolean;
  /** Of a control with a bug in the client: the store crashed. The value names the crash. */
  readonly crash?: string;
  readonly directory?: string;
  /** Of a search run with real processes. */
  readonly program?: TargetProgram;
  /** Of a simulated run: the seeds that it was to search, such as `1..10`. */
  readonly seeds?: string;
  /** Of a simulated run: of all that happened in it. The same seeds have the same. */
  readonly digest?: string;
  /** Of a simulated run that found something: the command that shows it again, each time. */
  readonly again?: string;
  /** Of a run with real processes: a digest of its target that is equal on all shards of a night. */
  readonly build?: { readonly target: string; readonly digest: string };
  /** Changes when the target, its program or its settings do. */
  readonly version: string;
}

/** A night begins, or is over. A night without its end was killed, and may go on. */
export interface NightMark {
  readonly type: 'begin' | 'end';
  readonly night: string;
  readonly suite: string;
  readonly shard: string;
  readonly at: string;
  /** Of an `end`: the exit code of the night. Logs of earlier versions lack it. */
  readonly exit?: number;
  /** Of a night that was merged: what it was called on its own machine. */
  readonly shardNight?: string;
}

/** Shards became one night: whatever they did belongs to it from then on. */
export interface MergeMark {
  readonly type: 'merged';
  readonly night: string;
  /** Names of the shards' nights. */
  readonly shards: readonly string[];
}

export type NightLine = PastRun | NightMark | MergeMark;

/**
 * What nights did, one line each, appended when it is done. What a kill tore is left out: that run counts as not done.
 */
export class NightLog {
  readonly #path: string;
  #lines: NightLine[];
  #isTorn = false;

  constructor(path: string) {
    this.#path = path;
    const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
    this.#isTorn = text !== '' && !text.endsWith('\n');
    this.#lines = text.split('\n').flatMap(readLine);
    for (const line of this.#lines) if (line.type === 'merged') this.#merge(line);
  }

  get runs(): readonly PastRun[] {
    return this.#lines.filter((line) => line.type === 'run');
  }

  get marks(): readonly NightMark[] {
    return this.#lines.filter((line) => line.type !== 'run' && line.type !== 'merged');
  }

  /**
   * Takes over what the logs of other machines have, each line once.
   *
   * @throws UserError (`infrastructure`, GONG-E041)
   */
  takeFrom(others: readonly string[]): void {
    const known = new Set(textLinesOf(this.#path));
    for (const line of others.flatMap(textLinesOf)) {
      if (known.has(line)) continue;
      known.add(line);
      for (const read of readLine(line)) this.add(read);
    }
  }

  /** @throws UserError (`infrastructure`, GONG-E041); what is left of this night knows the line all the same */
  add(line: NightLine): void {
    this.#lines.push(line);
    if (line.type === 'merged') this.#merge(line);
    try {
      appendFileSync(this.#path, `${this.#isTorn ? '\n' : ''}${JSON.stringify(line)}\n`);
    } catch (cause) {
      throw cannotWrite(this.#path, cause);
    }
    this.#isTorn = false;
  }

  #merge({ night, shards }: MergeMark): void {
    this.#lines = this.#lines.map((line) => {
      if (line.type === 'merged' || !shards.includes(line.night)) return line;
      if (line.type === 'run') return { ...line, night };
      // A shard that was killed is not gone on with: its results are out.
      return { ...line, type: 'end', night, shardNight: line.night };
    });
  }
}

/** The lines of a log as they were written: a merge does not rename the nights. Empty without a log. */
export function readLogLines(path: string): readonly NightLine[] {
  return textLinesOf(path).flatMap(readLine);
}

function textLinesOf(path: string): readonly string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
}

function readLine(line: string): readonly NightLine[] {
  try {
    const parsed = JSON.parse(line) as Partial<NightLine> | null;
    const isKnown = ['run', 'begin', 'end', 'merged'].includes(parsed?.type ?? '');
    return isKnown && typeof parsed?.night === 'string' ? [parsed as NightLine] : [];
  } catch {
    return [];
  }
}
