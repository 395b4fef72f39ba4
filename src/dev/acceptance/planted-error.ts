// Runs gong with an error in one stage of the run: node planted-error.ts STAGE run --duration …
import { EXIT } from '../../lib/exit-codes.ts';
import { flushOutput } from '../../cli/output.ts';
import { runProgram } from '../../cli/program.ts';

const [makeTimedStage = '', ...argv] = process.argv.slice(2);
process.on('uncaughtException', () => process.exit(EXIT.bug));
const code = await runProgram(argv, {
  onStage(entered) {
    if (entered === makeTimedStage) throw new Error(`planted in ${makeTimedStage}`);
  },
});
await flushOutput();
process.exit(code);
