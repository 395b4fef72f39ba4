import type { EngineName, Model, Progress } from '../../../checker/index.ts';
import { assert } from '../../lib/assert.ts';
import { ReportedFailureSelector } from './failure-selection.ts';
import type { KeyPartition } from './key-partition.ts';
import type { VerifiedKeyVerdict } from './prove.ts';
import {
  oneEventPerLine,
  buildInvalidKeyReport,
  toReportedOperation,
  type EventIndexToLine,
  type ModelAndLineMapper,
} from './verdict.ts';
import type {
  FaultWindow,
  JudgeVerdict,
  NonLinearizableKeyReport,
  UndecidedReason,
} from '../../results/verdict.ts';

export interface HistoryCounts {
  readonly operations: number;
  readonly completed: number;
  readonly failed: number;
  readonly torn: boolean;
  /** False when an interruption left the rest of the history unread. */
  readonly isWhole: boolean;
  /** The time spent checking all keys. */
  readonly elapsedNs: number;
  /** The time spent reading the history beforehand; 0 for live checking. */
  readonly readNs: number;
}

const LISTED_BAD_WITNESSES_MAX = 5;

interface UndecidedKey {
  readonly entry: JudgeVerdict['unknown'][number];
  readonly firstId: number;
}

/**
 * Builds the verdict on a history from the verdicts on its keys, which may come in any order. Its
 * memory does not grow with the number of valid or invalid keys.
 */
export class VerdictBuilder {
  readonly #reportContext: ModelAndLineMapper;
  readonly #failures = new ReportedFailureSelector();
  readonly #unknown: UndecidedKey[] = [];
  readonly #unproved: string[] = [];
  readonly #engines = new Map<EngineName, number>();
  /** The violations that rely on a declared counter. Any later key may show that it is wrong. */
  readonly #relying: { readonly failure: NonLinearizableKeyReport; readonly open: UndecidedKey }[] =
    [];
  #counterProblem: string | undefined;
  #valid = 0;
  #verified = 0;
  #decideNs = 0;
  #evidenceNs = 0;
  #verifyNs = 0;

  constructor(model: Model, lineOf: EventIndexToLine = oneEventPerLine) {
    this.#reportContext = { model, lineOf };
  }

  get keysInvalid(): number {
    return this.#failures.keys;
  }

  get keysDecided(): number {
    return this.#valid + this.#failures.keys + this.#unknown.length + this.#relying.length;
  }

  /** @param windows - must contain all faults that began before the key's last completion */
  addKeyResult(
    proved: VerifiedKeyVerdict,
    part: KeyPartition,
    windows: readonly FaultWindow[],
  ): void {
    const { verdict, wrong } = proved;
    this.#decideNs += proved.decideNs;
    this.#evidenceNs += proved.evidenceNs;
    this.#verifyNs += proved.verifyNs;
    const { engine, counter } = verdict;
    if (counter?.type === 'wrong') this.#counterProblem ??= counter.problem;
    if (engine !== undefined) this.#engines.set(engine, (this.#engines.get(engine) ?? 0) + 1);
    if (verdict.valid === false) {
      const isRelying = counter?.type === 'relied-on';
      if (!isRelying && this.#failures.countIfOmitted(verdict)) return;
      const failure = buildInvalidKeyReport(
        verdict,
        part.table(),
        this.#reportContext,
        windows,
        proved.shownStates,
      );
      if (!isRelying) return this.#failures.addFailure(failure);
      const progress = { completionsProven: 0, completions: part.completions() };
      this.#relying.push({
        failure,
        open: this.#toUndecidedKey(part, { engine, progress }, 'counter'),
      });
    } else if (verdict.valid === 'unknown') {
      this.#unknown.push(this.#toUndecidedKey(part, verdict, verdict.reason));
    } else if (wrong === undefined) {
      this.#valid++;
      if (proved.isVerified) this.#verified++;
    } else {
      const progress = { completionsProven: 0, completions: part.completions() };
      this.#unknown.push(this.#toUndecidedKey(part, { engine, progress }, 'witness'));
      if (this.#unproved.length < LISTED_BAD_WITNESSES_MAX) {
        const { key = '(none)' } = verdict;
        this.#unproved.push(`the witness of key ${key} does not replay: ${wrong}`);
      }
    }
  }

  #toUndecidedKey(
    part: KeyPartition,
    { engine, progress }: { readonly engine: EngineName | undefined; readonly progress: Progress },
    reason: UndecidedReason,
  ): UndecidedKey {
    const { key = null, operations, firstId } = part;
    const { completionsProven, completions, stoppedAt } = progress;
    const stop = stoppedAt && {
      stoppedAt: {
        operation: toReportedOperation(
          stoppedAt.operation,
          this.#reportContext,
          part.table().columns,
        ),
        rejection: stoppedAt.rejection ?? null,
      },
    };
    const entry = { key, reason, operations, engine: engine ?? null };
    return { entry: { ...entry, completionsProven, completions, ...stop }, firstId };
  }

  /** Counts the keys that rely on a declared counter as invalid, or as undecided if it is wrong. */
  #settleRelyingKeys(): Pick<JudgeVerdict, 'counter'> {
    const [relying, problem] = [this.#relying.splice(0), this.#counterProblem];
    for (const { failure, open } of relying) {
      if (problem === undefined) this.#failures.addFailure(failure);
      else this.#unknown.push(open);
    }
    if (problem !== undefined) return { counter: { keysRelying: 0, problem } };
    return relying.length === 0 ? {} : { counter: { keysRelying: relying.length, problem: null } };
  }

  /**
   * Returns the verdict on all added keys, given all faults of the history.
   *
   * @throws InvariantError if a witness failed to replay (a bug in Gong) and no key is invalid
   */
  verdict(counts: HistoryCounts, windows: readonly FaultWindow[]): JudgeVerdict {
    const counterUse = this.#settleRelyingKeys();
    const { failures, stale } = this.#failures.buildSelection(windows);
    const invalid = this.keysInvalid;
    // A witness that does not replay is a bug in Gong, and then no history can be called valid. A
    // violation still counts, because its proof does not depend on that witness. So throw only when
    // no key is invalid.
    assert(this.#unproved.length === 0 || invalid > 0, this.#unproved.join('; '));
    const unknown = this.#unknown.length;
    const byFirst = this.#unknown.toSorted((a, b) => a.firstId - b.firstId);
    return {
      schema: 1,
      valid: invalid > 0 ? false : unknown > 0 || !counts.isWhole ? 'unknown' : true,
      model: this.#reportContext.model.name,
      operations: counts.operations,
      completed: counts.completed,
      crashed: counts.operations - counts.completed,
      failed: counts.failed,
      keys: { total: this.keysDecided, valid: this.#valid, invalid, unknown },
      witnessesVerified: this.#verified,
      engines: Object.fromEntries([...this.#engines].toSorted(([a], [b]) => (a < b ? -1 : 1))),
      torn: counts.torn,
      failures,
      stale,
      unknown: byFirst.map(({ entry }) => entry),
      ...counterUse,
      elapsedNs: counts.elapsedNs,
      readNs: Math.round(counts.readNs),
      decideNs: Math.round(this.#decideNs),
      evidenceNs: Math.round(this.#evidenceNs),
      verifyNs: Math.round(this.#verifyNs),
    };
  }
}
