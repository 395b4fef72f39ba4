import { assertNever } from '../assert.ts';
import type { Anomaly, Step } from './anomaly.ts';
import type { TransactionHistory } from './history.ts';
import { classify, everydayName, fromMissed } from './names.ts';

/** So many orders of writes are explained. The verifier replays all of them. */
const REASONS_MAX = 8;

type NameOf = (transaction: number) => string;

/** Names a cycle and puts it into words, with the cycles that prove its orders of writes. */
export function tellCycle(history: TransactionHistory, steps: readonly Step[]): Anomaly {
  const cycle = fromMissed(steps);
  const numbers = new Map<number, number>();
  const nameOf: NameOf = (row) => {
    if (!numbers.has(row)) numbers.set(row, numbers.size + 1);
    return `T${numbers.get(row)}`;
  };
  const told = (its: readonly Step[]): string[] =>
    its.map((step) => sentenceOf(history, step, nameOf));
  const sentences = told(cycle);
  const reasons: string[] = [];
  const cycles = new Set([cycle]);
  for (const each of cycles) {
    for (const step of each) {
      if (!('otherwise' in step) || step.otherwise === undefined || cycles.has(step.otherwise))
        continue;
      cycles.add(step.otherwise);
      if (reasons.length === REASONS_MAX) continue;
      const [before, after] = [step.before ?? 0, step.after].map(history.nameOfValue);
      const claim = `${history.nameOfKey(step.key)} was ${before} before it was ${after}`;
      const scope = each === cycle ? '' : 'within those cases, ';
      reasons.push(`${scope}${claim}, or else this is a cycle: ${told(step.otherwise).join('; ')}`);
    }
  }
  const more = cycles.size - 1 - reasons.length;
  if (more > 0) reasons.push(`the order of ${more} more pairs of writes follows in the same way`);
  const { name, refutes } = classify([...cycles]);
  const knownAs = classify([cycle]).name === name ? everydayName(cycle) : undefined;
  return { name, knownAs, refutes, transactions: [...numbers.keys()], sentences, reasons, cycle };
}

function sentenceOf(history: TransactionHistory, step: Step, nameOf: NameOf): string {
  const { nameOfKey, nameOfValue, hasRegisters = false } = history;
  const [from, to] = [nameOf(step.from), nameOf(step.to)];
  const wrote = (value: number): string =>
    `${hasRegisters ? 'wrote' : 'appended'} ${nameOfValue(value)} to`;
  switch (step.type) {
    case 'session':
      return `${from} ended before ${to} began, in the same process`;
    case 'real-time':
      return `${from} ended before ${to} began`;
    case 'write-write':
      return `${from} ${wrote(step.before)} ${nameOfKey(step.key)} before ${to} ${wrote(step.after)} it`;
    case 'write-read':
      return `${from} ${wrote(step.before)} ${nameOfKey(step.key)}, and ${to} read that`;
    case 'read-write': {
      const seen = step.before === undefined ? 'nil' : nameOfValue(step.before);
      const read = nameOfKey(step.key) + (hasRegisters ? ` as ${seen}` : '');
      return `${from} read ${read} before ${to} ${wrote(step.after)} it`;
    }
    default:
      return assertNever(step);
  }
}
