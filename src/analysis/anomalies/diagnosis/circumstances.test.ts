import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../../checker/index.ts';
import { defined } from '../../../lib/assert.ts';
import { formatSingleClientCommand } from '../../../report/command-line.ts';
import type { Diagnosis } from '../../../results/diagnosis.ts';
import { assessHistory, logFault, parseHistory } from '../../losses/testing/assess-history.ts';
import { withCircumstances } from './circumstances.ts';

/** Two overlapping calls get the same id. */
function repeatId(key: string, second: number, ids: readonly number[] = [7, 7]): HistoryEvent[] {
  return [null, null, ...ids].map((value, i) => ({
    index: i,
    time: second * 1e9 + i,
    type: i < 2 ? 'invoke' : 'ok',
    process: i % 2,
    f: 'generate',
    key,
    value,
  }));
}

async function diagnose(
  events: readonly HistoryEvent[],
  log: readonly object[],
): Promise<Diagnosis> {
  const { diagnoses } = await assessHistory({ model: 'unique-ids' }, events, { log });
  return defined(diagnoses[0], 'no diagnosis');
}

const KILL = logFault('kill', 12, 14);

test.each([{ log: [] }, { log: KILL }])(
  'a violation before any fault suggests a race',
  async ({ log }) => {
    const diagnosis = await diagnose([...repeatId('a', 1), ...repeatId('b', 2, [7, 8])], log);
    expect(diagnosis.circumstances).toBe('no fault preceded the violation, which suggests a race');
    expect(diagnosis.isClientSuspected).toBeUndefined();
  },
);

test('the client is suspected too if several keys all failed, but not if there is only one', async () => {
  expect(await diagnose([...repeatId('a', 1), ...repeatId('b', 2)], [])).toMatchObject({
    circumstances: expect.stringMatching(/all 2 keys failed, which suggests a race, or a client/),
    isClientSuspected: true,
  });
  expect((await diagnose(repeatId('a', 1), [])).circumstances).not.toContain('client');
});

test('a violation after a fault suggests neither a race nor the client', async () => {
  const { circumstances } = await diagnose([...repeatId('a', 20), ...repeatId('b', 21)], KILL);
  expect(circumstances).toMatch(/^a fault preceded/);
  expect(circumstances).not.toMatch(/race|client/);
});

test('a violation of a single client suggests no race between operations', async () => {
  const { circumstances } = await diagnose(
    parseHistory('1 generate null 7; 2 generate null 7'),
    [],
  );
  expect(circumstances).toContain('no operations overlapped');
});

test('without a cluster log, nothing is said about faults', async () => {
  const { verdict, diagnoses } = await assessHistory({ model: 'unique-ids' }, repeatId('a', 1), {});
  const { circumstances, ...diagnosis } = defined(diagnoses[0], 'no diagnosis');
  expect(circumstances).toBeDefined();
  expect(withCircumstances(diagnosis, verdict, [])).toEqual(diagnosis);
});

test('the command for one client has neither the concurrency nor the faults of the run', () => {
  const options = { concurrency: '10', nemesis: 'kill' };
  const command = formatSingleClientCommand({ argv: ['run'], options, seed: '3' });
  expect(command).toMatch(/^(?=.*--concurrency 1\b)(?=.*--nemesis none)(?!.*kill)/);
});
