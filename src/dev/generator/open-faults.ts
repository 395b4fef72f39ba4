import type { JudgedSetup } from './trials.ts';

/** A wrong result of Gong that is not fixed yet. Unlike a blind spot, it has no justification. */
export interface OpenFault {
  readonly what: string;
  /** Matches the name of a combination, a space and the judgement. */
  readonly pattern: RegExp;
}

/** This list may only shrink: the enumeration fails if an entry no longer occurs. */
export const OPEN_FAULTS: readonly OpenFault[] = [
  {
    what: '`g-counter` and `pn-counter` check only the final reads, so an earlier read of an impossible sum passes.',
    pattern: /\/(?:g|pn)-counter\/invented-values false-pass$/,
  },
  {
    what: '`txn` and `bank` check each key group alone, so a few reads that miss earlier transactions of their session can pass.',
    pattern:
      /\/(?:causal|read-atomic|strong-session-[\w-]+)\/(?:txn|bank)\/stale-reads false-pass$/,
  },
];

export function findOpenFault({ setup, judgement }: JudgedSetup): OpenFault | undefined {
  return OPEN_FAULTS.find(({ pattern }) => pattern.test(`${setup.name} ${judgement}`));
}
