import { CALL_FLAG } from '../lib/call-protocol.ts';
import { runAsProcess } from './process.ts';

await runAsProcess(async (argv) => {
  const [first, command = '', request = ''] = argv;
  if (first === CALL_FLAG) return (await import('./call.ts')).performCall(command, request);
  return (await import('./program.ts')).runProgram(argv);
});
