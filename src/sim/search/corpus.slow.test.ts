import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import type { Scenario } from './scenario.ts';
import { makeDefectOptions, readCorpus, runCorpus, runScenario } from './index.ts';

const corpus = readCorpus();

// The test of `gong sim --seeds` runs the whole corpus on the correct node.
test.each(corpus.filter(({ defect }) => defect !== null))(
  'corpus scenario $name still fails with its planted bug',
  async ({ defect, finds, scenario }) => {
    const { violation } = await runScenario(scenario, makeDefectOptions(defect ?? undefined));
    expect(violation?.invariant).toBe(finds);
  },
);

test('every planted bug has a scenario in the corpus', () => {
  const shown = new Set(corpus.map(({ defect }) => defect));
  expect([...DEFECTS.keys()].filter((name) => !shown.has(name))).toEqual([]);
});

test('a corpus run stops at the first failing entry or when its signal is aborted', async () => {
  const run = (scenario: Scenario) => runScenario(scenario, makeDefectOptions('vote-twice'));
  const { ran, failure } = await runCorpus({ entries: corpus, run });
  expect(failure?.entry).toBe(corpus[ran - 1]);
  expect(failure?.violation.invariant).toBe('vote-kept');
  expect(ran).toBeLessThanOrEqual(corpus.findIndex(({ defect }) => defect === 'vote-twice') + 1);
  const interrupted = await runCorpus({ entries: corpus, signal: AbortSignal.abort() });
  expect(interrupted).toEqual({ ran: 0, failure: undefined, simulatedNs: 0 });
});

test('a malformed corpus entry is rejected with its file and field name', () => {
  const directory = mkdtempSync(join(tmpdir(), 'gong-corpus-'));
  try {
    const { name: _, ...entry } = defined(corpus[0], 'the corpus has an entry');
    const wrong = { schema: 1, ...entry, finds: 'bad luck' };
    writeFileSync(join(directory, 'wrong.json'), JSON.stringify(wrong));
    expect(() => readCorpus(directory)).toThrow(
      expect.objectContaining({
        code: 'GONG-E157',
        message: expect.stringContaining('wrong.json, finds') as unknown,
      }),
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});
