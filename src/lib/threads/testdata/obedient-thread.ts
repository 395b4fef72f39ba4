// The protocol of a test thread that misbehaves on command.
import { assertNever } from '../../assert.ts';
import { UserError } from '../../user-error.ts';
import { WorkerRequestServer } from '../host.ts';
import type { ThreadProtocol } from '../thread.ts';

export interface TestWorkerProtocol extends ThreadProtocol {
  /** A counter that the thread increments while it loops. */
  readonly data: Int32Array;
  readonly question: 'add' | 'throw' | 'refuse' | 'exit' | 'crash' | 'loop' | 'eat' | 'wait';
  readonly answer: number;
  readonly progress: string;
  /** A number to add to the running sum. */
  readonly notice: number;
}

const host = new WorkerRequestServer<TestWorkerProtocol>();
let sum = 0;

host.serve(
  (question) => {
    host.reportProgress(`asked to ${question}`);
    const held: object[] = [];
    switch (question) {
      case 'add':
        return sum;
      case 'throw':
        throw new RangeError('planted');
      case 'refuse':
        throw new UserError({
          kind: 'usage',
          code: 'GONG-E000',
          what: 'planted',
          why: 'a reason',
          fix: 'a next step',
        });
      case 'exit':
        return process.exit(3);
      case 'crash':
        setImmediate(() => {
          throw new Error('planted elsewhere');
        });
        return new Promise(() => {});
      case 'loop':
        for (;;) Atomics.add(host.data, 0, 1);
      case 'eat':
        for (;;) held.push({ held: [held.length] });
      case 'wait':
        return new Promise(() => {});
      default:
        return assertNever(question);
    }
  },
  (number) => {
    sum += number;
  },
);
