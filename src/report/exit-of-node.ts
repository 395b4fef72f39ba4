import { formatInstant } from '../lib/duration.ts';
import { NODE_CRASHED, type NodeExit } from '../results/cluster-log.ts';

/** A node in a loop of crashes would fill the screen: of so many the last lines are told, in their order. */
const TOLD_MAX = 5;
/** And of so many when they ended. */
const NAMED_MAX = 20;

/** Ended by itself after it was ready, and no fault explains it. */
export function hasCrashed({ finding }: NodeExit): boolean {
  return finding === NODE_CRASHED;
}

/** One line: which node, when, and how. */
export function describeExit(exit: NodeExit): string {
  const { node, atNs, signal, code, explainedBy, fatalLine, isLoggedOnly } = exit;
  const at = formatInstant(atNs);
  if (isLoggedOnly === true) return `node ${node} logged a fatal error at ${at}: ${fatalLine}`;
  const how = signal ?? (code === null ? 'nobody saw how' : `exit ${code}`);
  const during = explainedBy === undefined ? '' : `, while ${explainedBy} was in force`;
  const said = fatalLine === undefined ? '' : `; it logged: ${fatalLine}`;
  return `node ${node} ended by itself at ${at}: ${how}${during}${said}`;
}

/** A node that crashed, for people: the sentence, and what it said last. */
export interface CrashText {
  readonly node: string;
  readonly sentence: string;
  /** Undefined where they are left out: too many nodes crashed, or this one lived on. */
  readonly lastLines: readonly string[] | undefined;
}

/** The first ones of those that crashed, and how many are left out. */
export function crashesOf(exits: readonly NodeExit[]): {
  readonly told: readonly CrashText[];
  readonly more: number;
} {
  const crashed = exits.filter(hasCrashed);
  const told = crashed.slice(0, NAMED_MAX).map((exit, i): CrashText => {
    const hint = exit.signal === 'SIGKILL' ? ' (not by Gong: the system may lack memory)' : '';
    const { node, lastLines = [] } = exit;
    const sentence = `${describeExit(exit)}${hint}`;
    const areTold = i < TOLD_MAX && exit.isLoggedOnly !== true;
    return { node, sentence, lastLines: areTold ? lastLines : undefined };
  });
  return { told, more: crashed.length - told.length };
}
