import { EXIT } from '../../lib/exit-codes.ts';

const WITHOUT_TEST: ReadonlySet<number | null> = new Set([
  null,
  EXIT.usage,
  EXIT.bug,
  EXIT.infrastructure,
]);

/** Returns true if a run got far enough to test the store. `exit` is null if the run was killed. */
export function hasTested(exit: number | null): boolean {
  return !WITHOUT_TEST.has(exit);
}
