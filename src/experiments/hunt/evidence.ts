import { formatErrorForTerminal } from '../../lib/failure-message.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import { errorReason, type FailureReason } from '../outcome/outcome.ts';
import {
  copyTrial,
  keepTrialInTmpdir,
  type Replay,
  writeReplayFile,
  writeTrialReports,
} from './save.ts';
import type { Trial } from './trial.ts';

/** Saves the trials of a hunt. An error becomes a reason of the outcome, and so masks no finding. */
export class HuntEvidence {
  readonly problems: FailureReason[] = [];
  readonly #location: { readonly resultsDir: string; readonly suite: string };
  readonly #print: (line: string) => void;

  constructor(
    location: { readonly resultsDir: string; readonly suite: string },
    print: (line: string) => void,
  ) {
    this.#location = location;
    this.#print = print;
  }

  /** Returns undefined if the step fails. Only the first error with each exit code is reported. */
  async attempt<T>(step: Promise<T>): Promise<T | undefined> {
    try {
      return await step;
    } catch (error) {
      const reason = errorReason(error);
      if (this.problems.some(({ exit }) => exit === reason.exit)) return undefined;
      this.problems.push(reason);
      for (const line of formatErrorForTerminal(error).trimEnd().split('\n')) this.#print(line);
      return undefined;
    }
  }

  /** Saves a finding, in the temporary directory if necessary, and returns its run directory. */
  async saveFinding(trial: Trial, record: LoadedRunDirectory, replay: Replay): Promise<string> {
    const complete = async (directory: string): Promise<string> => {
      await writeReplayFile(directory, replay);
      await writeTrialReports(trial, directory, true);
      return directory;
    };
    const location = { ...this.#location, isLatest: true };
    const saved = await this.attempt(copyTrial(trial, record, location).then(complete));
    if (saved !== undefined) return saved;
    const kept = (await this.attempt(keepTrialInTmpdir(record))) ?? record.paths.root;
    await this.attempt(complete(kept));
    return kept;
  }

  /** Saves a failed run of a shrunk trial, with its page. */
  saveShrunkRun(trial: Trial, record: LoadedRunDirectory): Promise<string | undefined> {
    return this.#save(trial, record, { isLatest: false, hasPage: true });
  }

  /** @param isCause - whether the trial decides the exit code. It then gets a page and `results/latest` */
  saveTrial(
    trial: Trial,
    record: LoadedRunDirectory,
    isCause: boolean,
  ): Promise<string | undefined> {
    return this.#save(trial, record, { isLatest: isCause, hasPage: isCause });
  }

  async #save(
    trial: Trial,
    record: LoadedRunDirectory,
    { isLatest, hasPage }: Readonly<Record<'isLatest' | 'hasPage', boolean>>,
  ): Promise<string | undefined> {
    const location = { ...this.#location, isLatest };
    const directory = await this.attempt(copyTrial(trial, record, location));
    if (directory !== undefined) await this.attempt(writeTrialReports(trial, directory, hasPage));
    return directory;
  }
}
