import type { GateFailure } from '../../results/cluster-log.ts';
import type { FinalAnswers } from '../interpreter/final-reads.ts';
import { type FaultGateInput, faultGates } from './faults.ts';
import { phaseGates, type PhaseCounts } from './phases.ts';
import type { TransactionMeetings } from '../transaction-contention.ts';

/**
 * Fewest ok operations required of each `f`: this number or this share of all operations, whichever
 * is more.
 */
const OK_MIN = 5;
const OK_SHARE_MIN = 1 / 200;

/** How often clients met on a key. */
export interface ContentionCounts {
  /** How many operations of different processes overlapped on the same key. */
  readonly overlaps: number;
  /** How many reads returned what another process wrote; absent when that cannot be told. */
  readonly readsOfOthers?: number | undefined;
}

export interface GateInput extends FaultGateInput {
  /** Every `f` that the workload uses. */
  readonly functions: readonly string[];
  /** How many operations of an `f` ended ok. */
  readonly okCount: (f: string) => number;
  /** How many ok operations of an `f` changed nothing, such as a CAS that found another value. */
  readonly refusedCount?: (f: string) => number;
  /** The error of the last operation of an `f` that did not succeed. */
  readonly lastError?: (f: string) => string | undefined;
  /** False when somebody else runs the nodes, so that Gong has no logs of them. True by default. */
  readonly hasNodeLogs?: boolean;
  /** How often clients met on a key. Absent in a run with one client, which cannot meet another. */
  readonly contention?: ContentionCounts | undefined;
  /** Takes the place of `contention` in a run that an isolation level judges. */
  readonly transactions?: TransactionMeetings | undefined;
  /** Fewest ok operations required of each `f`; by default the number grows with the run. */
  readonly okMin?: number | undefined;
  /** Ok operations in each phase of the run. Without this, phases are not checked. */
  readonly phases?: PhaseCounts | undefined;
  /** How each node answered the final reads. */
  readonly finalAnswers?: readonly FinalAnswers[];
}

/**
 * Checks whether the run proved anything: clients did enough, and every planned fault left evidence
 * that it worked. A run that fails a gate does not pass, whatever its verdict.
 *
 * @returns the gates that failed; empty when the run counts
 */
export function checkGates(input: GateInput): readonly GateFailure[] {
  const tooFew = operationGates(input);
  // Do not check the phases of an `f` that already had too few operations in the whole run.
  const others = input.functions.filter((f) => !tooFew.some(({ gate }) => gate === `enough-${f}`));
  return [
    ...tooFew,
    ...phaseGates({ ...input, functions: others }),
    ...contentionGates(input),
    ...transactionGates(input),
    ...faultGates(input),
    ...finalGates(input),
  ];
}

function operationGates(input: GateInput): GateFailure[] {
  const { functions, okCount, okMin, refusedCount = () => 0, lastError } = input;
  const said = (f: string): string => {
    const error = lastError?.(f);
    return error === undefined ? '' : ` (the last that did not succeed: ${error})`;
  };
  const total = functions.reduce((sum, f) => sum + okCount(f), 0);
  const least = okMin ?? Math.max(OK_MIN, Math.floor(total * OK_SHARE_MIN));
  const tooFew = functions
    .filter((f) => okCount(f) < least)
    .map((f) => ({
      gate: `enough-${f}`,
      sentence:
        `expected at least ${least} ok operations of ${f}, saw ${okCount(f)} of ${total} in ` +
        `all${said(f)}: let the run last longer (--duration), or see in history.jsonl why ` +
        'operations do not succeed',
    }));
  // A store that refuses every CAS has not shown that it can keep one.
  const neverApplied = functions
    .filter((f) => okCount(f) > 0 && refusedCount(f) >= okCount(f))
    .map((f) => ({
      gate: `applied-${f}`,
      sentence:
        `expected at least one ${f} to change something, but all ${okCount(f)} found another value ` +
        `than they expected: let the run last longer (--duration), or use fewer clients (--concurrency)`,
    }));
  return [...tooFew, ...neverApplied];
}

function contentionGates({ contention }: GateInput): GateFailure[] {
  if (contention === undefined) return [];
  const { overlaps, readsOfOthers } = contention;
  const failures: GateFailure[] = [];
  if (overlaps === 0) {
    failures.push({
      gate: 'overlap',
      sentence:
        'expected operations of different clients on one key at one time, saw none: one after the ' +
        'other they prove little; use more clients (--concurrency), a higher --rate or more --key-ops',
    });
  }
  if (readsOfOthers === 0) {
    failures.push({
      gate: 'reads-of-others',
      sentence:
        'expected at least one read of a value that another client wrote, saw none: nothing passed ' +
        'from one client to another; let the run last longer (--duration), or use more --key-ops',
    });
  }
  return failures;
}

function transactionGates({ transactions }: GateInput): GateFailure[] {
  const failures: GateFailure[] = [];
  if (transactions?.hasOverlap === false) {
    failures.push({
      gate: 'transactions-overlap',
      sentence:
        'expected two committed transactions on one key at one time, one of them writing it, saw ' +
        'none: without them isolation is not tested; use more clients (--concurrency) or a higher --rate',
    });
  }
  if (transactions?.hasReadOfOther === false) {
    failures.push({
      gate: 'transactions-see-others',
      sentence:
        'expected a committed transaction that read what another client committed, saw none: use ' +
        'more clients (--concurrency), or let the run last longer (--duration)',
    });
  }
  return failures;
}

/**
 * Checks that every node serves again after the last heal. Some of its final reads may fail, but
 * not all.
 */
function finalGates({ finalAnswers = [], hasNodeLogs = true }: GateInput): GateFailure[] {
  const silent = finalAnswers.filter(({ reads, ok }) => reads > 0 && ok === 0);
  if (silent.length === 0) return [];
  const names = silent.map(({ node }) => node).join(', ');
  const errors = silent.map(({ node, error }) => `${node}: ${error ?? 'it was not asked in time'}`);
  return [
    {
      gate: 'final-reads',
      sentence:
        `expected every node to answer at least one read after the last heal, but ${names} answered ` +
        `none (${errors.join('; ')}): ${hasNodeLogs ? `see logs/${silent[0]?.node}.log, and` : 'see'} ` +
        'in cluster.jsonl whether it was alive',
    },
  ];
}
