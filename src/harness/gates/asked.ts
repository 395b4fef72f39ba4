import type { GateFailure } from '../../results/cluster-log.ts';
import { owedBy } from './faults.ts';
import type { GateInput } from './gates.ts';

const PHASES = ['steady', 'fault', 'recovery'] as const;

/**
 * Names of the gates that were checked and passed: CI reports list them, too. The gate for an
 * operation `f` also fails when there was too little of `f` in a single phase of the run.
 */
export function gatesKept(input: GateInput, failures: readonly GateFailure[]): readonly string[] {
  const failed = new Set(failures.map(({ gate }) => gate));
  return gatesAsked(input)
    .filter(({ names }) => !names.some((name) => failed.has(name)))
    .map(({ gate }) => gate);
}

/**
 * A gate, which is a check that the run proved something, and the names under which it can fail.
 */
interface AskedGate {
  readonly gate: string;
  readonly names: readonly string[];
}

/** All gates that a run with this input can fail. */
export function gatesAsked(input: GateInput): readonly AskedGate[] {
  const { functions, refusedCount = () => 0, contention, finalAnswers = [], faults } = input;
  const asked: AskedGate[] = [];
  const add = (gate: string, alias: readonly string[] = []): void => {
    asked.push({ gate, names: [gate, ...alias] });
  };
  for (const f of functions) {
    add(
      `enough-${f}`,
      PHASES.map((phase) => `enough-${f}-${phase}`),
    );
  }
  // Skip operations that were never refused: for them this gate would check nothing.
  for (const f of functions) if (refusedCount(f) > 0) add(`applied-${f}`);
  if (contention !== undefined) add('overlap');
  if (contention?.readsOfOthers !== undefined) add('reads-of-others');
  if (input.transactions !== undefined) {
    add('transactions-overlap');
    add('transactions-see-others');
  }
  for (const record of faults) {
    const name = `fault-${record.fault + 1}`;
    // A skipped fault passes no gate. It fails one if no other fault of its kind was injected.
    if (record.outcome === 'skipped') continue;
    add(`${name}-injected`);
    if (record.outcome !== 'injected') continue;
    for (const one of owedBy(record, input.evidence)) add(`${name}-${one.name}`);
  }
  if (finalAnswers.length > 0) add('final-reads');
  return asked;
}
