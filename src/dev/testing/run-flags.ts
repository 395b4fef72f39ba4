import type { RunFlags } from '../../experiments/run/options.ts';
import { USUAL_FLAGS } from '../../experiments/run/defaults.ts';

/** The parsed flags of `gong run --workload register --seed 7`. */
export const RUN_FLAGS: RunFlags = { ...USUAL_FLAGS, workload: 'register', seed: '7' };
