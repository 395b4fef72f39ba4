import { checkHistory, MODELS, pair, type HistoryEvent } from '../../index.ts';

// Process 1 writes 1, then 2. Process 2 then reads the stale value 1.
const events: readonly HistoryEvent[] = [
  { index: 0, time: 10, type: 'invoke', process: 1, f: 'write', value: 1 },
  { index: 1, time: 20, type: 'ok', process: 1, f: 'write', value: 1 },
  { index: 2, time: 30, type: 'invoke', process: 1, f: 'write', value: 2 },
  { index: 3, time: 40, type: 'ok', process: 1, f: 'write', value: 2 },
  { index: 4, time: 50, type: 'invoke', process: 2, f: 'read', value: null },
  { index: 5, time: 60, type: 'ok', process: 2, f: 'read', value: 1 },
];
const history = pair(events);
const model = MODELS.get('register');
if (!history.ok || model === undefined) throw new Error('invalid history or unknown model');
const { valid, keys } = checkHistory(history.history.operations, model);
console.log(valid, ...keys.map((key) => (key.valid === false ? key.sentence : key.valid)));
