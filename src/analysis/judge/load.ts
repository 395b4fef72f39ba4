import type { LoadedTransactions } from './isolation/load.ts';
import {
  type LoadedOperations,
  loadForModel,
  type LoadRequest,
  readingFor,
} from './load-operations.ts';
import type { Logs } from './logs.ts';

/**
 * Reads a history, and decides what it is. It never checks the history to do so.
 *
 * @throws UserError (`usage`) if the files are no history, if the flags do not fit it, or if its
 *   shape is ambiguous; ReadingStopped
 */
export async function loadHistory(
  logs: Logs,
  request: LoadRequest,
): Promise<LoadedOperations | LoadedTransactions> {
  const { choice } = request;
  // A wrong name must not wait for a pipe.
  const model =
    choice.model === undefined
      ? undefined
      : (await import('./choose-model.ts')).modelOf(choice.model);
  await logs.open();
  if (model !== undefined)
    return loadForModel(logs, request, readingFor(request, model), { model });
  const isRequired = choice.isolation !== undefined || choice.objects !== undefined;
  if (!isRequired && !logs.mayHaveTransactions) {
    const reading = readingFor(request);
    const { shape } = await logs.read(reading);
    if (shape?.isTransactional !== true) return loadForModel(logs, request, reading);
  }
  const { loadTransactions } = await import('./isolation/load.ts');
  return loadTransactions(logs, request, isRequired);
}
