import { expect, test } from 'vitest';
import { ScratchProject } from '../../../dev/testing/scratch-project.ts';
import type { ClusterEvent } from '../../../results/cluster-log.ts';
import type { Diagnosis } from '../../../results/diagnosis.ts';
import { nameAbandonedRequests } from './abandoned-requests.ts';

const MS = 1e6;
type Step = readonly [atMs: number, f: string, key: string, value: unknown, outcome: string];

/** The last step is the wrong read. The clients are disturbed from 10 to 50 ms. */
async function summarize(steps: readonly Step[], effects = ['disturbs-clients']) {
  using project = new ScratchProject();
  const lines = steps.flatMap(([atMs, f, key, value, outcome], process) =>
    ['invoke', outcome].map((type, i) =>
      JSON.stringify({ time: (atMs + i) * MS, type, process, f, key, value, node: 'n1' }),
    ),
  );
  const history = project.write('history.jsonl', `${lines.join('\n')}\n{"time":`);
  const times = { startedNs: 10 * MS, healedNs: 50 * MS };
  const fault = { type: 'fault', outcome: 'injected', effects, victims: ['n1'], ...times };
  const line = lines.length - 1;
  const operations = [{ line, invokeTime: 60 * MS, returnTime: 61 * MS }];
  const diagnosis = { summary: 'wrong', facts: [], key: 'k1', line, operations };
  const events = [fault as unknown as ClusterEvent];
  const named = await nameAbandonedRequests([diagnosis as unknown as Diagnosis], {
    history,
    events,
  });
  return named[0]?.summary;
}

const READ: Step = [60, 'read', 'k1', 1, 'ok'];

test('a diagnosis names the last abandoned write of its key', async () => {
  const steps: readonly Step[] = [
    [20, 'write', 'k1', 16, 'info'],
    [25, 'write', 'k1', 17, 'info'],
    [30, 'read', 'k1', null, 'info'],
    [35, 'write', 'k2', 18, 'info'],
    [55, 'write', 'k1', 19, 'info'],
    READ,
  ];
  expect(await summarize(steps)).toBe(
    'wrong; a client had abandoned write(17) on k1 (line 3) 35.0 ms earlier',
  );
  expect(await summarize(steps, ['cuts-links'])).toBe('wrong');
});

test('without such a write, it names the last abandoned request, if there is one', async () => {
  expect(await summarize([[35, 'write', 'k2', 18, 'info'], READ])).toMatch(
    /the last request that a client had abandoned was write\(18\) on k2 \(line 1\)/,
  );
  expect(await summarize([[35, 'write', 'k1', 18, 'ok'], READ])).toBe('wrong');
});
