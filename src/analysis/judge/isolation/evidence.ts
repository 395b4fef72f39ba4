import type { HistoryEvent, IsolationLevel } from '../../../../checker/index.ts';
import type { UnassessedAnomaly } from '../../../../checker/startup.ts';
import { parseSteps } from '../../anomalies/committed-writes.ts';

/** An event with the steps to show, at the line of its invocation. */
export type ShownTransaction = Pick<HistoryEvent, 'index' | 'process' | 'value'>;

/** Counts anomalies that are not cycles, and keeps the first example of each name. */
export class AnomalyCounter<Name extends string> {
  readonly #levels: Readonly<Record<Name, readonly IsolationLevel[]>>;
  readonly #found = new Map<string, UnassessedAnomaly>();

  /** @param levels - the weakest levels that forbid each anomaly, the worst anomaly first */
  constructor(levels: Readonly<Record<Name, readonly IsolationLevel[]>>) {
    this.#levels = levels;
  }

  /** @param transactions - those that the explanation calls T1, T2 … */
  record(name: Name, explanation: string, transactions: readonly ShownTransaction[]): void {
    const known = this.#found.get(name) ?? {
      name,
      knownAs: null,
      breaks: this.#levels[name],
      transactions: transactions.map(describeTransaction),
      lines: transactions.map(({ index }) => index + 1),
      sentences: [explanation],
      reasons: [],
      edges: [],
      count: 0,
    };
    this.#found.set(name, { ...known, count: (known.count ?? 0) + 1 });
  }

  list(): readonly UnassessedAnomaly[] {
    return Object.keys(this.#levels).flatMap((name) => this.#found.get(name) ?? []);
  }
}

function describeTransaction({ index, process, value }: ShownTransaction): string {
  const steps = parseSteps(value).map(
    (step) => `${step.type as string} ${step.name} ${JSON.stringify(step.value)}`,
  );
  return `line ${index + 1}, process ${process}: ${steps.join(', ')}`;
}
