import type { Json } from '../../../checker/index.ts';
import { isRangeReadStep } from '../../../checker/internal.ts';
import type { Completion } from '../../contracts/client.ts';
import {
  OPTIONAL_STEPS,
  type OptionalStep,
  type WaitingTransaction,
} from '../../contracts/transaction-steps.ts';
import { checkGate, type GateResult } from './result.ts';

/** Fewer transactions may all abort by chance. */
const ATTEMPTS_MIN = 20;

const EXPECTED: Readonly<Record<OptionalStep, readonly [what: string, fix: string]>> = {
  range: ['read a row in a range', 'check history.jsonl for why ranges fail or are empty'],
  wait: ['wait', 'lower workload.waitMs, or raise workload.keys so that fewer conflict'],
};

/** Checks that a store does not evade the optional steps by aborting their transactions. */
export class OptionalStepGates {
  readonly #attempts: Record<OptionalStep, number> = { range: 0, wait: 0 };
  readonly #tested = new Set<OptionalStep>();

  record({ f, value, wait }: WaitingTransaction, completion: Completion): void {
    if (f !== 'txn') return;
    if (wait !== undefined) this.#attempts.wait++;
    if (listRangeReads(value).length > 0) this.#attempts.range++;
    if (completion.type !== 'ok') return;
    if (wait !== undefined) this.#tested.add('wait');
    const hasRow = listRangeReads(completion.value).some(
      ([, , read]) => [read ?? []].flat().length > 0,
    );
    if (hasRow) this.#tested.add('range');
  }

  gates(): readonly GateResult[] {
    const due = OPTIONAL_STEPS.filter(
      (step) => this.#tested.has(step) || this.#attempts[step] >= ATTEMPTS_MIN,
    );
    return due.map((step) => {
      const [what, fix] = EXPECTED[step];
      const sentence = `expected a committed transaction to ${what}, saw none in ${this.#attempts[step]} attempts: ${fix}`;
      return checkGate(`committed-${step}`, this.#tested.has(step), sentence);
    });
  }
}

function listRangeReads(value: Json): readonly (readonly Json[])[] {
  const steps: readonly Json[] = Array.isArray(value) ? value : [];
  return steps.filter(
    (step): step is readonly Json[] => Array.isArray(step) && isRangeReadStep(step),
  );
}
