import type { IsolationResult, ReportedAnomaly } from '../../../../checker/index.ts';
import { assert } from '../../../lib/assert.ts';
import { epochOfKeyNumber } from '../../../lib/epoch-keys.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import { byteSourceFromBytes } from '../../histories/byte-source.ts';
import { readTransactions } from '../../histories/transactions.ts';
import type { AnalysisBudget, StopReason } from '../analysis-budget.ts';
import { wholeHistoryBytesMax } from './capacity.ts';
import { checkIsolationLevels, runCooperatively } from './decide.ts';
import { EpochIndex } from './epoch-index.ts';
import { anomalyKind, mergeEpochResults } from './merge-epochs.ts';
import {
  type IsolationCheckSpec,
  isolationVerdict,
  partialVerdict,
  resultFromAnomalies,
} from './verdict.ts';

/** The clients use the newest epoch, and the keys of the one before it are still to be read. */
const UNSETTLED_EPOCHS = 2;

interface EpochCheck {
  /** The size of the epoch when it was checked. Undefined if an interrupted check must be repeated. */
  readonly bytes: number | undefined;
  readonly result: IsolationResult;
  /** Set if the epoch exceeds the memory limit, so that only a prefix was checked. */
  readonly isTooLarge: boolean;
}

/**
 * Checks a history one epoch at a time, and keeps only the results. An epoch that gets further
 * transactions is checked again as a whole, so a later read may see a write of unknown outcome.
 */
export class EpochChecker {
  readonly #task: IsolationCheckSpec;
  readonly #index: EpochIndex;
  readonly #checks = new Map<number, EpochCheck>();
  /** The first allowed anomaly of each kind. Later ones are only counted. */
  readonly #examples = new Map<string, ReportedAnomaly>();
  #isIndexed = false;

  constructor(task: IsolationCheckSpec) {
    this.#task = task;
    this.#index = new EpochIndex(task.path);
  }

  /**
   * Indexes the new lines of the file, unless `isOver` returns true first.
   *
   * @returns false if the file is not the history of a run with epochs
   */
  async scan(allowance: AnalysisBudget, isOver: () => boolean): Promise<boolean> {
    this.#isIndexed = false;
    const { epochs } = this.#index;
    const bytesMax = wholeHistoryBytesMax(this.#task.model, allowance.memoryBytesMax);
    const isUndivided = (): boolean => epochs.size === 1 && (epochs.get(0)?.bytes ?? 0) > bytesMax;
    const lines = this.#index.scan();
    function* scanUntilOver(): Generator<void, boolean | undefined> {
      for (let step = lines.next(); ; step = lines.next()) {
        if (step.done === true) return step.value;
        if (isOver() || isUndivided()) return void lines.return(true);
        yield;
      }
    }
    const isReadable = await runCooperatively(scanUntilOver(), allowance);
    this.#isIndexed = isReadable === true;
    return isReadable !== false && epochs.size > 1;
  }

  /**
   * Checks the epochs of a growing history that have changed, up to the first new violation.
   *
   * @param makeBudget - returns the budget for one epoch
   */
  async checkChanged(includesNewest: boolean, makeBudget: () => AnalysisBudget): Promise<void> {
    const all = [...this.#index.epochs.keys()];
    for (const epoch of includesNewest ? all : all.slice(0, -UNSETTLED_EPOCHS)) {
      if (this.#findCurrentCheck(epoch) !== undefined) continue;
      const allowance = makeBudget();
      if (allowance.findStopReason() !== undefined) return;
      const wasBroken = this.#checks.get(epoch)?.result.valid === false;
      if ((await this.#check(epoch, allowance)).valid === false && !wasBroken) return;
    }
  }

  /** Checks the epochs that have changed, and then those that remained undecided. */
  async checkRemaining(allowance: AnalysisBudget): Promise<void> {
    const all = [...this.#index.epochs.keys()];
    const changed = all.filter((epoch) => this.#findCurrentCheck(epoch) === undefined);
    const undecided = all.filter((one) => this.#findCurrentCheck(one)?.result.valid === 'unknown');
    for (const epoch of [...changed, ...undecided]) {
      if (allowance.findStopReason() !== undefined) return;
      await this.#check(epoch, allowance);
    }
  }

  /** The verdict is a violation or unknown unless every line of the file has been checked. */
  buildVerdict(times: Pick<JudgeVerdict, 'readNs' | 'elapsedNs'>): JudgeVerdict {
    const checks = [...this.#checks.values()];
    const results = checks.map(({ result }) => result);
    const result = mergeEpochResults(results, this.#task);
    const current = [...this.#index.epochs.keys()].map((epoch) => this.#findCurrentCheck(epoch));
    const total = current.length;
    const checked = current.filter((check) => check?.isTooLarge === false).length;
    const reason: StopReason = checks.some(({ isTooLarge }) => isTooLarge) ? 'memory' : 'time';
    const { completed, crashed, failed, anomalies } = result;
    const verdict =
      this.#isIndexed && checked === total
        ? isolationVerdict(this.#task, result, { ...times, torn: this.#index.isTorn })
        : partialVerdict(
            this.#task,
            { completed, crashed, failed, anomalies },
            { ...times, reason },
          );
    const { transactions } = verdict;
    return {
      ...verdict,
      ...(transactions && { transactions: { ...transactions, epochs: { total, checked } } }),
    };
  }

  #findCurrentCheck(epoch: number): EpochCheck | undefined {
    const check = this.#checks.get(epoch);
    return check?.bytes === this.#index.epochs.get(epoch)?.bytes ? check : undefined;
  }

  async #check(epoch: number, allowance: AnalysisBudget): Promise<IsolationResult> {
    const { path, model } = this.#task;
    const bytesMax = wholeHistoryBytesMax(model, allowance.memoryBytesMax);
    const lines = await runCooperatively(this.#index.read(epoch, bytesMax), allowance);
    const name = `epoch ${epoch + 1} of ${path}`;
    const source = async () => byteSourceFromBytes(lines.bytes);
    const read = await readTransactions({ path: name, source }, {});
    const line = read.history.line.map((inEpoch) => lines.lineNumbers[inEpoch - 1] ?? 0);
    const history = { ...read.history, line };
    const found = (await checkIsolationLevels(name, history, this.#task, allowance)).result;
    for (let key = 0; key < history.keys && found.valid === true; key++) {
      const keyName = history.nameOfKey(key);
      const isOwn = epochOfKeyNumber(Number(keyName.slice(1))) === epoch;
      assert(isOwn, `a transaction in ${name} uses ${keyName}, a key of another epoch`);
    }
    const { completed, crashed, failed, anomalies } = found;
    const latest = lines.isWhole
      ? found
      : resultFromAnomalies({ completed, crashed, failed, anomalies }, this.#task);
    const earlier = this.#checks.get(epoch)?.result;
    // A check that runs out of time must not erase a violation.
    const isErased = earlier?.valid === false && latest.valid === 'unknown';
    const result = isErased ? earlier : this.#shareExamples(latest);
    const isInterrupted = allowance.signal?.aborted === true;
    const bytes = isInterrupted ? undefined : this.#index.epochs.get(epoch)?.bytes;
    this.#checks.set(epoch, { bytes, result, isTooLarge: !lines.isWhole });
    return result;
  }

  /** Weak isolation has allowed anomalies in every epoch, and their examples would fill the memory. */
  #shareExamples(result: IsolationResult): IsolationResult {
    const anomalies = result.anomalies.map((anomaly) => {
      if (!anomaly.isAllowed) return anomaly;
      const example = this.#examples.get(anomalyKind(anomaly)) ?? anomaly;
      this.#examples.set(anomalyKind(anomaly), example);
      return { ...example, count: anomaly.count };
    });
    return { ...result, anomalies };
  }
}
