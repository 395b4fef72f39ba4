/**
 * How strict the first look must be so that all looks together are wrong with this chance. Written by
 * `npm run statistics:levels` from 1,000,000 series of 1000 looks.
 */
export const FIRST_ANALYSIS_ALPHA_TABLE: readonly {
  readonly chance: number;
  readonly level: number;
}[] = [
  { chance: 0.3, level: 0.07778 },
  { chance: 0.2, level: 0.04899 },
  { chance: 0.15, level: 0.03277 },
  { chance: 0.1, level: 0.0217 },
  { chance: 0.07, level: 0.01452 },
  { chance: 0.05, level: 0.01021 },
  { chance: 0.035, level: 0.007113 },
  { chance: 0.025, level: 0.004617 },
  { chance: 0.0175, level: 0.003415 },
  { chance: 0.0125, level: 0.002262 },
  { chance: 0.01, level: 0.001869 },
  { chance: 0.007, level: 0.001213 },
  { chance: 0.005, level: 0.0009247 },
  { chance: 0.0035, level: 0.0006186 },
  { chance: 0.0025, level: 0.0004576 },
  { chance: 0.0018, level: 0.0003123 },
  { chance: 0.0013, level: 0.0002357 },
  { chance: 0.001, level: 0.0001797 },
];
