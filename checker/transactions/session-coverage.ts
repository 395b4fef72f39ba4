import { COMMITTED, NO_PROCESS, type TransactionHistory } from './history.ts';
import { impliesLevel, type ByLevel, type Level } from './levels.ts';

/** How far the verdict on a level relies on sessions, and how far the history records them. */
export interface SessionCoverage {
  readonly needsSessions: boolean;
  /** The number of committed transactions without a session; 0 if fewer than two committed. */
  readonly anonymous: number;
  /** Whether the level needs sessions, and no committed transaction has one. */
  readonly lacksSessions: boolean;
}

/** Returns undefined if the check covered the real-time order, which includes the order within each session. */
export function measureSessionCoverage(
  history: TransactionHistory,
  level: Level,
  levels: ByLevel<unknown>,
): SessionCoverage | undefined {
  if (levels['strict-serializable'] === true || impliesLevel(level, 'strong-snapshot-isolation'))
    return undefined;
  let [committed, anonymous] = [0, 0];
  for (let row = 0; row < history.size; row++) {
    if (history.outcome[row] !== COMMITTED) continue;
    committed++;
    if (history.process[row] === NO_PROCESS) anonymous++;
  }
  const needsSessions = impliesLevel(level, 'strong-session-read-committed');
  if (committed < 2) return { needsSessions, anonymous: 0, lacksSessions: false };
  return { needsSessions, anonymous, lacksSessions: needsSessions && anonymous === committed };
}
