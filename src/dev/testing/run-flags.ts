import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';

/** The parsed flags of `gong run --workload register --seed 7`. */
export const SAMPLE_PARSED_RUN_FLAGS: RunFlags = {
  ...DEFAULT_RUN_FLAGS,
  workload: 'register',
  seed: '7',
};
