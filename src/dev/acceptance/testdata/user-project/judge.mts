import { readFileSync } from 'node:fs';
import { checkHistory, MODELS, pair, readJsonl, type Budget } from 'gong/checker';

const read = await readJsonl([readFileSync('history.jsonl')]);
const model = MODELS.get('register');
const now = (): number => performance.now() * 1e6;
const budget: Budget = { now, deadlineNs: now() + 10e9, memoryBytesMax: 2 ** 30 };
if (!read.ok || model === undefined) throw new Error('no history');
const paired = pair(read.events);
if (!paired.ok) throw new Error('no operations');
process.stdout.write(`${checkHistory(paired.history.operations, model, budget).valid}\n`);
