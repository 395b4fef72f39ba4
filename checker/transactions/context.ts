import type { IsolationBudget } from './budget.ts';
import type { IsolationFindings } from './findings.ts';
import type { TransactionHistory } from './history.ts';
import type { WorkMeter } from './task.ts';

/** The state that all phases of one isolation check share. */
export interface CheckContext {
  readonly history: TransactionHistory;
  readonly meter: WorkMeter;
  readonly budget: IsolationBudget;
  readonly findings: IsolationFindings;
}
