import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { BLIND_SPOTS } from './blind-spots.ts';
import { type Observation, VISIBLE_DIFFERENCES_MIN } from './observation.ts';
import type { Setup } from './setups.ts';

const WRONG_RESULTS = ['false-alarm', 'false-pass', 'no-chance', 'no-decision', 'error'] as const;

export type Judgement =
  | (typeof WRONG_RESULTS)[number]
  | 'right'
  /** Gong refused the setup before its start. */
  | 'refused'
  /** A run of a correct store proved nothing. */
  | 'undecided'
  /** The bug changed too few answers to demand a failure. */
  | 'invisible'
  | 'blind-spot';

const INCONCLUSIVE_EXITS: ReadonlySet<ExitCode> = new Set([EXIT.unknown, EXIT.provedNothing]);
const FAILURE_EXITS: ReadonlySet<ExitCode> = new Set([
  EXIT.violation,
  EXIT.thresholdBroken,
  EXIT.nodeCrashed,
]);
/** The words with which a run that passes admits that no write had to survive a crash. */
const NO_DURABILITY_ADMISSION = 'tested no durability';
/** A few hundred operations may draw a rare function less often than its sanity check requires. */
const RARE_FUNCTION_PATTERN = /expected at least \d+ successful \w+ operations, saw [1-9]/;
/** A probe whose last write is lost cannot measure when that write becomes visible. */
const NEVER_VISIBLE_PATTERN = /failed sanity checks: caught-up \(/;

export function isWrong(judgement: Judgement): boolean {
  return WRONG_RESULTS.some((one) => one === judgement);
}

/**
 * Applies three rules: a correct store never fails, a visible bug never passes, and a run that gave a
 * constant bug no chance to show passes only if it says so. The client is always correct, so a usage
 * error after the start is wrong too, and so is a failed sanity check of a correct store without faults.
 */
export function judge(setup: Setup, observation: Observation): Judgement {
  const [{ bug }, { exit, differences, text }] = [setup, observation];
  if (exit === undefined) return 'refused';
  const isUndisturbed =
    bug === undefined && setup.command === 'run' && setup.options.nemesis === undefined;
  const isBadLuck =
    RARE_FUNCTION_PATTERN.test(text) ||
    (setup.conduct.freedoms.includes('lost-writes') && NEVER_VISIBLE_PATTERN.test(text));
  if (isUndisturbed && exit === EXIT.provedNothing && !isBadLuck) return 'no-decision';
  if (INCONCLUSIVE_EXITS.has(exit)) return bug === undefined ? 'undecided' : 'right';
  if (FAILURE_EXITS.has(exit))
    return bug !== undefined && differences > 0 ? 'right' : 'false-alarm';
  if (exit !== EXIT.pass) return 'error';
  if (bug === undefined || (bug.needsKills && text.includes(NO_DURABILITY_ADMISSION)))
    return 'right';
  const hadNoChance = bug.isConstant === true && differences === 0;
  if (differences < VISIBLE_DIFFERENCES_MIN && !hadNoChance) return 'invisible';
  if (BLIND_SPOTS.some(({ covers }) => covers(setup, observation))) return 'blind-spot';
  return hadNoChance ? 'no-chance' : 'false-pass';
}
