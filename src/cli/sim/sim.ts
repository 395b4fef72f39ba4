import { simulate } from '../../experiments/sim/simulate.ts';
import { type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { onSignals } from '../../lib/processes/signals.ts';
import { readSimFlags, type SimFlags, simTimeWarning } from './flags.ts';
import { makeSimView } from './view.ts';

/** Runs `gong sim`. See `simulate` for the exit codes. @throws UserError (`usage`) */
export async function simVerb(flags: SimFlags): Promise<ExitCode> {
  const plan = readSimFlags(flags);
  const output = makeSimView(process.stderr, flags);
  using signals = onSignals('reporting the runs that have finished', output.printNotice);
  const warning = simTimeWarning(plan);
  if (warning !== undefined) output.printNotice(`note  ${warning}\n`);
  try {
    const code = await simulate({ plan, output, signal: signals.signal });
    return signals.exit === undefined ? code : worstExit([code, signals.exit]);
  } finally {
    output.close();
  }
}
