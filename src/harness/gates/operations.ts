import { plural } from '../../lib/text.ts';
import { parseSteps } from '../../analysis/anomalies/committed-writes.ts';
import type { Phase, PhaseTracker } from '../../analysis/statistics/phase.ts';
import { isAbsentTestKey } from '../../contracts/absent-keys.ts';
import type { Invocation } from '../../contracts/client.ts';
import type { Workload } from '../../contracts/workload.ts';
import type { FinishedOperation } from '../recorder.ts';
import { OptionalStepGates } from './optional-steps.ts';
import { checkPhaseGates, type PhaseGateInput } from './phases.ts';
import { checkGate, type GateResult, hasFailed } from './result.ts';
import { UndecodedResults } from './undecoded-results.ts';

/** Each operation type needs this many ok operations or this share of all, whichever is more. */
const OK_OPERATIONS_MIN = 5;
const OK_OPERATION_SHARE_MIN = 1 / 200;
/** Fewer comparisons of transactions may all fail by chance. */
const FAILED_COMPARISONS_MIN = 20;

class OperationTypeCounts {
  ok = 0;
  /** By the actual start, because a backlog can put the intended start into an earlier phase. */
  readonly okByPhase: Record<Phase, number> = { steady: 0, fault: 0, recovery: 0 };
  /** The ok operations without effect, such as a CAS that did not match. */
  unapplied = 0;
  /** The ok transactions that compared a key with a value. */
  readonly comparisons = { held: 0, failed: 0 };
  unsuccessful = 0;
  unsuccessfulWhileSteady = 0;
  lastError: string | undefined;
}

interface OperationGateOptions {
  readonly workload: Pick<Workload, 'functions' | 'needsEveryResponse' | 'polling'>;
  /** The minimum of ok operations per operation type; by default it grows with the run. */
  readonly okMin?: number | undefined;
}

/** Checks that enough operations of each type succeeded and took effect. */
export class OperationGates {
  readonly #options: OperationGateOptions;
  readonly #phases: PhaseTracker;
  readonly #counts: ReadonlyMap<string, OperationTypeCounts>;
  readonly #undecoded = new UndecodedResults();
  readonly #steps = new OptionalStepGates();

  constructor(options: OperationGateOptions, phases: PhaseTracker) {
    this.#options = options;
    this.#phases = phases;
    this.#counts = new Map(options.workload.functions.map((f) => [f, new OperationTypeCounts()]));
  }

  record({ invocation, completion, intendedNs, invokedNs }: FinishedOperation): void {
    const counts = this.#counts.get(invocation.f);
    // Creates would hide that every comparison with a value fails.
    if (counts === undefined || isAbsentTestKey(invocation.key)) return;
    this.#steps.record(invocation, completion);
    if (completion.type === 'ok') {
      counts.ok++;
      counts.okByPhase[this.#phases.classifyOperationPhase(invokedNs)]++;
      if (completion.applied === false) counts.unapplied++;
      if (comparesWithValue(invocation))
        counts.comparisons[completion.applied === false ? 'failed' : 'held']++;
      return;
    }
    counts.unsuccessful++;
    counts.lastError = completion.error;
    if (this.#phases.classifyOperationPhase(intendedNs) !== 'steady') return;
    counts.unsuccessfulWhileSteady++;
    this.#undecoded.record(completion.error);
  }

  /** A different load does not help while one type of operation always fails. */
  advise(changeOfLoad: string): string {
    const [failing] = [...this.#counts].find(([, counts]) => alwaysFails(counts)) ?? [];
    return failing === undefined ? changeOfLoad : `first find out why no ${failing} succeeded`;
  }

  gates(input: PhaseGateInput): readonly GateResult[] {
    const types = [...this.#counts];
    const { workload, okMin } = this.#options;
    const total = types.reduce((sum, [, { ok }]) => sum + ok, 0);
    // The reads of a polling workload grow with the number of nodes, and its writes do not.
    const share = workload.polling === undefined ? OK_OPERATION_SHARE_MIN : 0;
    const least = okMin ?? Math.max(OK_OPERATIONS_MIN, Math.floor(total * share));
    const enough = types.map(([f, counts]) => {
      const sentence =
        `expected at least ${least} successful ${f} operations, saw ${counts.ok} of ` +
        `${plural(counts.ok + counts.unsuccessful, 'attempt')}${describeLastError(counts)}: ${alwaysFails(counts) ? '' : 'increase --duration, or '}` +
        'check history.jsonl for why operations fail';
      return checkGate(`enough-${f}`, counts.ok >= least, sentence);
    });
    // A store that applies no CAS has not shown that its CAS works.
    const applied = types.flatMap(([f, { ok, unapplied, comparisons }]) => {
      // Transactions that only read or create keys take effect anyway.
      const neverHeld = comparisons.held === 0 && comparisons.failed >= FAILED_COMPARISONS_MIN;
      const [what, count] = neverHeld ? [`${f} that compares values`, comparisons.failed] : [f, ok];
      const sentence =
        `expected at least one ${what} to take effect, but all ${count} found an unexpected ` +
        `value: ${this.advise('increase --duration, or reduce --concurrency')}`;
      return unapplied === 0
        ? []
        : checkGate(`applied-${f}`, unapplied < ok && !neverHeld, sentence);
    });
    // A fault on the links between nodes does not keep a node from responding.
    const mayStopNodes = input.faults.some(
      (one) => one.outcome === 'injected' && one.links === undefined,
    );
    const every = (workload.needsEveryResponse ? types : []).map(([f, counts]) => {
      const count = mayStopNodes ? counts.unsuccessfulWhileSteady : counts.unsuccessful;
      const sentence =
        `expected every ${f} to succeed, but ${count} did not${describeLastError(counts)}: check ` +
        'history.jsonl for these requests';
      return checkGate(`every-${f}`, count === 0, sentence);
    });
    // Skip the phase gates of an operation type that was already too rare in the whole run.
    const frequent = types.filter(([, { ok }]) => ok >= least);
    const rare = checkPhaseGates(new Map(frequent), input);
    // Reports list failures by kind of gate, and passed gates by operation type.
    const byType = types.flatMap(([f], i) => [
      rare.some((one) => one.f === f) ? undefined : enough[i],
      every[i],
    ]);
    const effective = [...applied, ...this.#steps.gates()];
    const passed = [...byType, ...effective].flatMap((one) => (one && !hasFailed(one) ? one : []));
    const failed = [...enough, ...effective, ...every, ...this.#undecoded.gates()].filter(
      hasFailed,
    );
    return [...failed, ...rare, ...passed];
  }
}

/** A comparison with an absent key also holds in a store that shows only its initial state. */
function comparesWithValue({ f, value }: Invocation): boolean {
  return f === 'txn' && parseSteps(value).some((step) => step.type === 'if' && step.value !== null);
}

const alwaysFails = ({ ok, lastError }: OperationTypeCounts): boolean =>
  ok === 0 && lastError !== undefined;

const describeLastError = ({ lastError }: OperationTypeCounts): string =>
  lastError === undefined ? '' : ` (last error: ${lastError})`;
