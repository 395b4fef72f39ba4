import { expect, test } from 'vitest';
import { evidence } from '../../../nemesis/index.ts';
import { OperationCounter } from '../../analysis/statistics/operation-counts.ts';
import { PhaseTracker } from '../../analysis/statistics/phase.ts';
import { nodeId } from '../../contracts/names.ts';
import { OperationGates } from './operations.ts';
import { describeUndecodedResults } from './undecoded-results.ts';

const PARSE_ERROR = `SyntaxError: Unexpected token 'x', "x1" is not valid JSON`;

test.each([
  [PARSE_ERROR, 10, 'steady', ['fails', 'notes']],
  ['Expecting value: line 1 column 1 (char 0)', 10, 'steady', ['fails', 'notes']],
  [PARSE_ERROR, 10, 'fault', ['notes']],
  [PARSE_ERROR, 9, 'steady', []],
  [`status 503: ${PARSE_ERROR}`, 10, 'steady', []],
  ['syntax error at or near "x"', 10, 'steady', []],
] as const)('with the error %s, %i times in the phase %s, a run %j', (error, count, phase, all) => {
  const phases = new PhaseTracker();
  phases.classifyOperationPhase = () => phase;
  const gates = new OperationGates({ workload: { functions: ['read'] }, okMin: 0 }, phases);
  const counter = new OperationCounter(Infinity);
  const sent = { process: 0, node: nodeId('n1'), intendedNs: 0, invokedNs: 0, completedNs: 1 };
  for (let i = 0; i < count; i++) {
    const invocation = { f: 'read', value: null };
    gates.record({ ...sent, invocation, completion: { type: 'info', error } });
    counter.recordError(error, 1);
  }
  const hasFailed = gates
    .gates({ evidence, faults: [] })
    .some(({ gate }) => gate === 'decoded-results');
  const notes = describeUndecodedResults(counter.counts()).map(() => 'notes');
  expect([...(hasFailed ? ['fails'] : []), ...notes]).toEqual(all);
});
