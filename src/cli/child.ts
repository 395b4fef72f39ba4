// The entry point of a child run. Its arguments come from `buildChildArgs`.
import { enableCompileCache } from 'node:module';
import type { ChildRequest } from '../experiments/run/child-run.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import { exitCodeOf } from '../lib/failure-message.ts';
import { printAndForwardError } from '../report/text/print-failure.ts';
import { runAsProcess } from './process.ts';

async function performRequest(request: ChildRequest): Promise<ExitCode> {
  if (request.command === 'sim') {
    const { runSimCommand } = await import('./sim/sim.ts');
    const defaults = { traceLevel: 'story', shrink: true, resultsDir: 'results' };
    return runSimCommand({ ...defaults, ...request.options });
  }
  const { enterNamespaces } = await import('../experiments/run/namespaces.ts');
  await enterNamespaces(request.options, process.argv.slice(1), true);
  const { performRun } = await import('../experiments/run/run.ts');
  return (await performRun(request)).exit;
}

await runAsProcess(([request = '', compileCache]) => {
  if (compileCache !== undefined) enableCompileCache(compileCache);
  return performRequest(JSON.parse(request) as ChildRequest).catch((error: unknown) => {
    printAndForwardError(error);
    return exitCodeOf(error);
  });
});
