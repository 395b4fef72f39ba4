// The one time beside a duration may be the start or the end of an operation. Unless the user says
// which, a command reports only what holds in both readings.
import { formatFieldName } from '../../../checker/startup.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import { CannotRewindError } from './input.ts';

/** The history, and its field with the time. */
export interface AmbiguousTime {
  readonly name: string;
  readonly field: string;
}

/** @param why - how the result depends on the meaning of the time */
export function ambiguousTimeError({ name, field }: AmbiguousTime, why: string): UserError {
  return usageError({
    code: 'GONG-E637',
    what: `${name} does not say whether ${formatFieldName(field)} is the start or the end of an operation`,
    why,
    fix: 'pass --time-is end if the time was taken when the response arrived, as in most logs, and otherwise --time-is start',
  });
}

export function unrepeatableInputError(time: AmbiguousTime): UserError {
  return ambiguousTimeError(
    time,
    'the input is a pipe, which Gong cannot read a second time to try both',
  );
}

/** Runs the second reading of a history, which a long pipe does not allow. */
export async function readAgain<T>(time: AmbiguousTime, read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    const isPipe = error instanceof CannotRewindError;
    throw isPipe ? unrepeatableInputError(time) : error;
  }
}
