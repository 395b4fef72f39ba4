import { parentPort, workerData } from 'node:worker_threads';
import { assertNever, defined } from '../assert.ts';
import { UserError } from '../user-error.ts';
import type { ThreadProtocol, MessageFromWorker, MessageToWorker } from './thread.ts';

/** The worker's side of a `Thread`: receives requests from the parent and sends responses. */
export class WorkerRequestServer<C extends ThreadProtocol> {
  readonly #port = defined(parentPort ?? undefined, 'this module must run in a worker thread');
  readonly data = workerData as C['data'];

  /**
   * Serves requests until the thread is terminated. `Thread.request` rethrows the errors of
   * `answer`.
   */
  serve(
    answer: (question: C['question']) => C['answer'] | Promise<C['answer']>,
    onNotice?: (notice: C['notice']) => void,
  ): void {
    const reply = async (question: C['question']): Promise<void> => {
      try {
        this.#postToParent({ type: 'answer', answer: await answer(question) });
      } catch (error) {
        if (!(error instanceof UserError)) return this.#postToParent({ type: 'threw', error });
        const { kind, code, message: what, why, fix, log } = error;
        this.#postToParent({ type: 'refused', error: { kind, code, what, why, fix, log } });
      }
    };
    this.#port.on('message', (message: MessageToWorker<C>) => {
      switch (message.type) {
        case 'question':
          return void reply(message.question);
        case 'notice':
          return onNotice?.(message.notice);
        default:
          return assertNever(message);
      }
    });
  }

  reportProgress(progress: C['progress']): void {
    this.#postToParent({ type: 'progress', progress });
  }

  #postToParent(message: MessageFromWorker<C>): void {
    this.#port.postMessage(message, []);
  }
}
