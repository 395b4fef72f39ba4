import type { ExitCode } from '../../lib/exit-codes.ts';

/** What a command made of a setup. */
export interface Observation {
  /** Undefined if Gong refused the setup before its start. */
  readonly exit: ExitCode | undefined;
  /** The number of answers that differed from those of the twin without the bug. */
  readonly differences: number;
  readonly differencesBeforeCrash: number;
  readonly text: string;
}

/** A bug is visible if this many answers differ from those of its twin. */
export const VISIBLE_DIFFERENCES_MIN = 10;
