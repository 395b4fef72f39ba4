import type { Budget } from './budget.ts';
import type { Findings } from './findings.ts';
import type { TransactionHistory } from './history.ts';
import type { Meter } from './task.ts';

/** The state that all phases of one isolation check share. */
export interface Context {
  readonly history: TransactionHistory;
  readonly meter: Meter;
  readonly budget: Budget;
  readonly findings: Findings;
}
