// The entry point of a child run. Its arguments come from `buildChildArgs`.
import { enableCompileCache } from 'node:module';
import type { ChildRequest } from '../experiments/run/child-run.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import { executeExperiment } from './execute.ts';
import { printFatalError } from './output.ts';
import { runAsProcess } from './process.ts';

async function performRequest(request: ChildRequest): Promise<ExitCode> {
  if (request.command === 'gong') return (await import('./program.ts')).runProgram(request.argv);
  if (request.command === 'run') return (await import('./run.ts')).runAsChild(request.options);
  const { runSimCommand } = await import('../experiments/sim/simulate.ts');
  const flags = { traceLevel: 'story', shrink: true, resultsDir: 'results', ...request.options };
  return executeExperiment(flags, (control) => runSimCommand(flags, control));
}

await runAsProcess(([request = '', compileCache]) => {
  if (compileCache !== undefined) enableCompileCache(compileCache);
  return performRequest(JSON.parse(request) as ChildRequest).catch(printFatalError);
});
