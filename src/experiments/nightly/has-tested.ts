import { EXIT } from '../../lib/exit-codes.ts';

const WITHOUT_TEST: ReadonlySet<number | null> = new Set([
  null,
  EXIT.usage,
  EXIT.bug,
  EXIT.infrastructure,
]);

/** Whether a run came so far that it could have seen something. @param exit - null: it was killed */
export function hasTested(exit: number | null): boolean {
  return !WITHOUT_TEST.has(exit);
}
