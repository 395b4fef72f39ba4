import { expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { IsolationBudget } from '../budget.ts';
import { IsolationFindings } from '../findings.ts';
import { DEFAULT_LEVELS } from '../levels.ts';
import { inferRegisterDependencies } from '../registers/check.ts';
import { runTask, WorkMeter } from '../task.ts';
import { generateSerialHistory, seededIntGenerator } from '../testing/draw-history.ts';
import { buildHistory } from '../testing/small-history.ts';
import { WriteIndex } from '../writes.ts';
import { searchWriteOrder } from './order-writes.ts';

test.each([true, false])('a search without progress ends early: %s', (mayEndEarly) => {
  const below = seededIntGenerator(1);
  const shuffled = generateSerialHistory(1, { transactions: 5000, processes: 1, keys: 150 }).map(
    (one, process) => ({ ...one, process, invoke: below(1e6), complete: 1e6 + below(1e6) }),
  );
  const history = buildHistory(shuffled, 'registers');
  const [meter, budget] = [new WorkMeter(), new IsolationBudget({})];
  const context = { history, meter, budget, findings: new IsolationFindings(DEFAULT_LEVELS) };
  const writes = runTask(WriteIndex.build(history, meter)) as WriteIndex;
  const problem = defined(runTask(inferRegisterDependencies(context, writes)).problem, 'absent');
  const limit = { meter, stepsMax: 20_000_000, mayEndEarly };
  const result = runTask(searchWriteOrder(problem, 'serializable', limit, budget));
  expect(result).toEqual({ type: 'unknown', reason: 'steps' });
  expect(meter.steps < limit.stepsMax).toBe(mayEndEarly);
});
