import { hash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import path from 'node:path';
import { randomSeed } from '../../../plan/inputs.ts';

export interface HuntKey {
  readonly suite: string;
  readonly bug: string;
  readonly seed: string;
}

/** The result of one hunt. */
export interface Detection extends HuntKey {
  /** Null if the hunt found nothing. */
  readonly found: {
    readonly seconds: number;
    readonly name: string;
    /** The failures in up to ten runs of the shrunk replay, if the hunt measured them. */
    readonly failedReplays?: number | undefined;
  } | null;
}

/** Stores the hunts of an unfinished benchmark, so that the same command resumes it. */
export class DetectionJournal<Entry extends HuntKey = Detection> {
  /** The seeds of the benchmark are this one and the following integers. */
  readonly firstSeed: number;
  readonly detections: Entry[];
  readonly #file: string;

  /** @param settings - everything that distinguishes one benchmark from another */
  constructor(directory: string, settings: object) {
    mkdirSync(directory, { recursive: true });
    const id = hash('sha256', JSON.stringify(settings)).slice(0, 12);
    this.#file = path.join(directory, `detection-${id}.jsonl`);
    const text = existsSync(this.#file) ? readFileSync(this.#file, 'utf8') : '';
    // An interruption may have torn the last line.
    const complete = text.slice(0, text.lastIndexOf('\n') + 1);
    if (complete !== text) truncateSync(this.#file, Buffer.byteLength(complete));
    const [header, ...lines] = complete.split('\n').slice(0, -1);
    this.firstSeed = Number(header ?? randomSeed());
    this.detections = lines.map((line) => JSON.parse(line) as Entry);
    if (header === undefined) appendFileSync(this.#file, `${this.firstSeed}\n`);
  }

  find({ suite, bug, seed }: HuntKey): Entry | undefined {
    return this.detections.find(
      (one) => one.suite === suite && one.bug === bug && one.seed === seed,
    );
  }

  append(detection: Entry): void {
    appendFileSync(this.#file, `${JSON.stringify(detection)}\n`);
    this.detections.push(detection);
  }

  /** Ends the benchmark. The next one draws new seeds. */
  remove(): void {
    rmSync(this.#file);
  }
}
