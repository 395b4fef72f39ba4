import { formatDuration, SECOND } from '../lib/duration.ts';
import type { FinishedOperation } from './recorder.ts';
import { isReadStep, isTxnStepList } from '../../checker/internal.ts';

/** A longer time without a request says nothing about the store. */
const PAUSE_NS_MAX = SECOND;

/** A workload lists all its transactions as mutations, but a store that cannot write still serves those that only read. */
export function classifyOperation(
  { invocation: { f, value } }: Pick<FinishedOperation, 'invocation'>,
  isMutation: boolean,
): 'read' | 'write' {
  return !isMutation || (f === 'txn' && isTxnStepList(value) && value.every(isReadStep))
    ? 'read'
    : 'write';
}

/**
 * Measures for how long the reads or the writes have been failing while no fault was active, through
 * all stages of a run. Unlike a stall, an outage continues across faults, and needs no healthy nodes.
 */
export class OutageWatch {
  readonly #findLastHealNs: () => number;
  /** An operation class is listed after its first success. */
  readonly #outages = new Map<string, { lengthNs: number; lastNs: number; error: string }>();

  /** @param findLastHealNs - returns Infinity while a fault is active */
  constructor(findLastHealNs: () => number) {
    this.#findLastHealNs = findLastHealNs;
  }

  record(operation: FinishedOperation, isMutation: boolean): void {
    const { completion, invokedNs, completedNs } = operation;
    const name = classifyOperation(operation, isMutation);
    const outage = this.#outages.get(name);
    if (outage === undefined) {
      if (completion.type === 'ok')
        this.#outages.set(name, { lengthNs: 0, lastNs: completedNs, error: '' });
      return;
    }
    if (completion.type === 'ok') outage.lengthNs = 0;
    else {
      const fromNs = Math.max(outage.lastNs, invokedNs - PAUSE_NS_MAX, this.#findLastHealNs());
      outage.lengthNs += Math.max(0, completedNs - fromNs);
      outage.error = completion.error;
    }
    outage.lastNs = completedNs;
  }

  /** Describes an outage that has not ended, if it has lasted at least this long. */
  describe(lengthNsMin: number): string | undefined {
    for (const [name, { lengthNs, error }] of this.#outages) {
      if (lengthNs >= lengthNsMin)
        return `every ${name} had failed for ${formatDuration(lengthNs)} without an active fault (${error})`;
    }
    return undefined;
  }
}
