import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readCpuSeconds } from '../../lib/processes/usage.ts';
import type { MutantCoverage } from './switch.ts';
import {
  readJournalSizeBytes,
  type MutantWorkerJob,
  summarizeJournal,
  readJournal,
  writeJob,
} from './trials.ts';

/** This limit stops a mutant that allocates without bound. */
const HEAP_MEBIBYTES_MAX = 400;
/**
 * A process that uses this much CPU without a journal entry is in a loop that the turn counter
 * misses.
 */
const CPU_SECONDS_WITHOUT_PROGRESS_MAX = 60;
const HANG_POLL_INTERVAL_MS = 5000;

/** Runs a program that tests mutants, and restarts it whenever a mutant crashes it. */
export class MutantProcessSupervisor implements Disposable {
  readonly #program: string;
  readonly #folder = mkdtempSync(join(tmpdir(), 'gong-mutants-'));
  /** The mutants that each trial reaches, by the trial's name. */
  #passed: ReadonlyMap<string, MutantCoverage> = new Map();
  #end: () => void = () => {};

  constructor(program: URL) {
    this.#program = fileURLToPath(program);
  }

  [Symbol.dispose](): void {
    this.#end();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Runs every trial on the unmutated code, and returns the mutants that any trial reaches. */
  async measureCoverage(sources: MutantWorkerJob['sources']): Promise<ReadonlySet<number>> {
    writeJob(this.#folder, { sources, mutants: [], passed: undefined });
    const code = await this.#runTestProcess();
    if (code !== 0) throw new Error(`${this.#program} fails without any mutant: exit ${code}`);
    const events = readJournal(this.#folder).filter((event) => event.type === 'passed');
    this.#passed = new Map(events.map(({ trial, passed }) => [trial, passed]));
    return new Set([...this.#passed.values()].flatMap(({ mutants }) => mutants));
  }

  /**
   * Tests the mutants with each trial that has not yet run them, and returns the killed ones.
   *
   * @param turnsMax - trials that pass mutation points more often than this are skipped
   */
  async findKilled(
    sources: MutantWorkerJob['sources'],
    mutants: readonly number[],
    turnsMax: number,
  ): Promise<ReadonlySet<number>> {
    const trials = [...this.#passed].filter(([, { turns }]) => turns <= turnsMax);
    writeJob(this.#folder, { sources, mutants, passed: Object.fromEntries(trials) });
    for (;;) {
      const before = readJournal(this.#folder).length;
      const code = await this.#runTestProcess();
      const journal = readJournal(this.#folder);
      // A mutant without an `ended` event crashed the process; the remaining mutants need a
      // restart.
      const isCutOff = journal
        .slice(before)
        .some(({ type }, i, since) => type === 'begun' && since[i + 1]?.type !== 'ended');
      if (isCutOff) continue;
      if (journal.length === before && code !== 0) {
        throw new Error(`${this.#program} ends before any mutant: exit ${code}`);
      }
      const { killed } = summarizeJournal(journal);
      return new Set(mutants.filter((mutant) => killed.has(mutant)));
    }
  }

  async #runTestProcess(): Promise<number | null> {
    const args = [`--max-old-space-size=${HEAP_MEBIBYTES_MAX}`, this.#program, this.#folder];
    const child = spawn(process.execPath, args, { stdio: 'ignore' });
    this.#end = () => void child.kill('SIGKILL');
    let last = { written: -1, cpuSeconds: 0 };
    const watching = setInterval(() => {
      const written = readJournalSizeBytes(this.#folder);
      const cpuSeconds = cpuSecondsOf(child.pid);
      if (written !== last.written) last = { written, cpuSeconds };
      else if (cpuSeconds - last.cpuSeconds > CPU_SECONDS_WITHOUT_PROGRESS_MAX)
        child.kill('SIGKILL');
    }, HANG_POLL_INTERVAL_MS);
    const [code] = (await once(child, 'exit')) as [number | null];
    clearInterval(watching);
    return code;
  }
}

/** Without /proc, wall time stands in for CPU time. */
function cpuSecondsOf(pid: number | undefined): number {
  try {
    return readCpuSeconds(pid ?? NaN);
  } catch {
    return performance.now() / 1000;
  }
}
