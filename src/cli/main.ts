import { runAsProcess } from './process.ts';

await runAsProcess(async (argv) => (await import('./program.ts')).runProgram(argv));
