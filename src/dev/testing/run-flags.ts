import type { RunFlags } from '../../experiments/run/options.ts';
import { USUAL_FLAGS } from '../../experiments/run/defaults.ts';

/** What the parser makes of `gong run --seed 7`, but that the workload is named. */
export const RUN_FLAGS: RunFlags = { ...USUAL_FLAGS, workload: 'register', seed: '7' };
