import type { LoadedTransactions } from './isolation/load.ts';
import {
  type LoadedOperations,
  loadForModel,
  type LoadRequest,
  readingFor,
} from './load-operations.ts';
import type { Logs } from './logs.ts';

/**
 * Reads a history and classifies it as operations or transactions, without checking it.
 *
 * @throws UserError if the input is invalid or ambiguous or the flags do not apply; ReadingStopped
 */
export async function loadHistory(
  logs: Logs,
  request: LoadRequest,
): Promise<LoadedOperations | LoadedTransactions> {
  const { choice } = request;
  // Resolve the model first, so that a wrong name is reported without waiting for a pipe.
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
