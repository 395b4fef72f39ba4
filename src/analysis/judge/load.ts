import type { LoadedTransactions } from './isolation/load.ts';
import {
  type LoadedOperations,
  loadForModel,
  type LoadRequest,
  makeReadOptions,
} from './load-operations.ts';
import type { HistoryFiles } from './history-files.ts';

/**
 * Reads a history and classifies it as operations or transactions, without checking it.
 *
 * @throws UserError if the input is invalid or ambiguous or the flags do not apply; ReadingStopped
 */
export async function loadHistory(
  logs: HistoryFiles,
  request: LoadRequest,
): Promise<LoadedOperations | LoadedTransactions> {
  const { choice } = request;
  // Resolve the model first, so that a wrong name is reported without waiting for a pipe.
  const model =
    choice.model === undefined
      ? undefined
      : (await import('./choose-model.ts')).resolveModel(choice.model);
  await logs.open();
  if (model !== undefined)
    return loadForModel(logs, request, makeReadOptions(request, model), { model });
  const isRequired = choice.isolation !== undefined || choice.objects !== undefined;
  if (!isRequired && !logs.mayHaveTransactions) {
    const reading = makeReadOptions(request);
    const { shape } = await logs.read(reading);
    if (shape?.isTransactional !== true) return loadForModel(logs, request, reading);
  }
  const { loadTransactions } = await import('./isolation/load.ts');
  return loadTransactions(logs, request, isRequired);
}
