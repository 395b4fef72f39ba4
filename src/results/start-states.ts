import { plural } from '../lib/text.ts';
import type { ReportedCounterexample } from './verdict.ts';

/** The description of a nondeterministic object can list hundreds of alternatives. */
const DESCRIPTION_LENGTH_MAX = 200;

/**
 * Describes the alternative states in which a counterexample starts. There are none if it has
 * neither `before` nor `start`.
 *
 * @param noun - the word for a position in the history
 */
export function listStartStates(
  counterexample: ReportedCounterexample | null,
  noun: string = 'line',
): readonly string[] {
  const { before = null, start } = counterexample ?? {};
  if (start === undefined) return before === null ? [] : [before];
  const texts = start.states.map(({ description, appliedLines }) => {
    const text =
      description.length > DESCRIPTION_LENGTH_MAX
        ? `${description.slice(0, DESCRIPTION_LENGTH_MAX - 1)}…`
        : description;
    if (appliedLines.length === 0) return text;
    return `${text} (after ${noun}${appliedLines.length === 1 ? '' : 's'} ${appliedLines.join(', ')})`;
  });
  const more = start.statesTotal - start.states.length;
  return [...new Set(texts), ...(more > 0 ? [plural(more, 'other state')] : [])];
}
